/** Clusters behind TCP proxies that delay, throttle and silently drop their connections. */
package io.ratiskv.it.network;
