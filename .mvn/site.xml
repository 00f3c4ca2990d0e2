<?xml version="1.0" encoding="UTF-8"?>
<!-- The site that "mvn site" builds from README.md, docs and the Javadoc. -->
<site xmlns="http://maven.apache.org/SITE/2.0.0"
      xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
      xsi:schemaLocation="http://maven.apache.org/SITE/2.0.0 https://maven.apache.org/xsd/site-2.0.0.xsd"
      name="Ratis KV">
  <publishDate position="none"/>
  <skin>
    <groupId>org.apache.maven.skins</groupId>
    <artifactId>maven-fluido-skin</artifactId>
    <version>2.1.0</version>
  </skin>
  <body>
    <head><![CDATA[
      <script>
        // The manual links to sections by their Markdown anchors (#quorum-loss); Doxia generates #Quorum_loss.
        addEventListener('DOMContentLoaded', () => {
          for (const heading of document.querySelectorAll('h1, h2, h3, h4')) {
            heading.id = heading.textContent.toLowerCase().replace(/[^\w -]/g, '').replaceAll(' ', '-');
          }
        });
      </script>
    ]]></head>
    <menu name="Using">
      <item name="Overview" href="index.html"/>
      <item name="Manual by task" href="docs/README.html"/>
      <item name="Quickstart" href="docs/quickstart.html"/>
      <item name="Java client" href="docs/client.html"/>
      <item name="Transactions" href="docs/transactions.html"/>
      <item name="Watches and mirrors" href="docs/watches.html"/>
      <item name="Deploying the client" href="docs/client-deployment.html"/>
      <item name="Developing on Windows" href="docs/windows.html"/>
      <item name="Typed values" href="docs/typed-values.html"/>
      <item name="Data modelling" href="docs/data-modelling.html"/>
      <item name="API reference" href="apidocs/index.html"/>
      <item name="Embedded members" href="docs/embedded.html"/>
      <item name="Spring Boot" href="docs/spring.html"/>
      <item name="Recipes" href="docs/recipes.html"/>
      <item name="Redis compatibility" href="docs/redis.html"/>
      <item name="HTTP API" href="docs/http.html"/>
      <item name="Guarantees" href="docs/guarantees.html"/>
      <item name="Compatibility" href="docs/compatibility.html"/>
    </menu>
    <menu name="Operating">
      <item name="Operations" href="docs/operations.html"/>
      <item name="Debian package" href="docs/debian-package.html"/>
      <item name="Continuous backup" href="docs/continuous-backup.html"/>
      <item name="Off-site backups" href="docs/off-site-backup.html"/>
      <item name="Disaster recovery" href="docs/disaster-recovery.html"/>
      <item name="Storage engines" href="docs/storage.html"/>
      <item name="Command reference" href="docs/reference/commands.html"/>
      <item name="Settings reference" href="docs/reference/settings.html"/>
      <item name="Troubleshooting" href="docs/troubleshooting.html"/>
      <item name="Networking" href="docs/networking.html"/>
      <item name="Containers and Kubernetes" href="docs/kubernetes.html"/>
      <item name="Import and export" href="docs/import-export.html"/>
      <item name="Migration from Redis and Hazelcast" href="docs/migration.html"/>
      <item name="Monitoring" href="docs/monitoring.html"/>
      <item name="Security" href="docs/security.html"/>
      <item name="Performance" href="docs/performance.html"/>
    </menu>
    <menu name="Developing">
      <item name="Contributing" href="CONTRIBUTING.html"/>
      <item name="Architecture" href="docs/internals/architecture.html"/>
      <item name="Design decisions" href="docs/internals/design-decisions.html"/>
      <item name="Formats" href="docs/internals/formats.html"/>
      <item name="Raft safety" href="docs/internals/raft-safety.html"/>
      <item name="Ratis notes" href="docs/internals/ratis-notes.html"/>
      <item name="Changelog" href="CHANGELOG.html"/>
    </menu>
  </body>
</site>
