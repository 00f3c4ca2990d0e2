package io.ratiskv.client;

/** Whether a write whose call failed may have been applied. */
public enum Outcome {
  /**
   * The write was not applied and never will be. It is safe to retry. For {@link
   * AsyncKvClient#deleteRange}, this describes only the last request: earlier ones may have deleted
   * keys.
   */
  NOT_APPLIED,

  /**
   * The write may have been applied, or may be applied later. Use {@link AsyncKvClient#resolve} to
   * find out.
   */
  UNKNOWN
}
