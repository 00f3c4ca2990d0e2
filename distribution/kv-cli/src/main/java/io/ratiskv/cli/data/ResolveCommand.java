package io.ratiskv.cli.data;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.RequestId;
import io.ratiskv.client.Resolution;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "resolve",
    header = "Determines whether a write with an unknown outcome was applied.",
    description = {
      "Exits with 0 if the write was applied, with 3 if it was not and never will be, and with 4 if"
          + " the outcome is still unknown. A transaction counts as applied if its 'else' branch ran.",
      "An id names one write: an import or a range deletion may be incomplete even if it was applied.",
      "Servers remember an outcome for ten minutes by default. With TLS, use a certificate with the"
          + " writer's role and name."
    },
    footer = {"", "Example:", "  kv resolve 173048219465117-17-4-0"})
public final class ResolveCommand extends DataCommand {
  @Parameters(paramLabel = "REQUEST", description = "The request id from the error message.")
  private String request = "";

  @Override
  protected int run(KvClient kv) {
    RequestId id = RequestId.parse(request);
    Verdict verdict;
    try {
      verdict = kv.resolve(id).handle(new Verdicts());
    } catch (KvException e) {
      // Whatever became of this call, it reveals nothing about the write.
      throw new CommandException(
          ExitCode.UNKNOWN, "the outcome is still unknown: " + CommandException.reason(e), e);
    }
    shell.say(verdict.text());
    if (shell.out().checkError()) {
      // The usual exit code for this failure would mean "not applied".
      throw new CommandException(ExitCode.UNKNOWN, "cannot write to standard output");
    }
    return verdict.code().number();
  }

  private record Verdict(ExitCode code, String text) {}

  private static final class Verdicts implements Resolution.Handler<Verdict> {
    @Override
    public Verdict applied(Resolution.Applied applied) {
      return new Verdict(
          ExitCode.DONE,
          applied.version() == 0
              ? "applied"
              : "applied: version " + applied.version() + ", result " + applied.number());
    }

    @Override
    public Verdict refusedByLimit(Resolution.RefusedByLimit refused) {
      return new Verdict(
          ExitCode.NOT_APPLIED,
          "not applied: "
              + refused.what()
              + " is "
              + refused.actual()
              + ", limit "
              + refused.limit());
    }

    @Override
    public Verdict neverApplied(Resolution.NeverApplied never) {
      return new Verdict(ExitCode.NOT_APPLIED, "not applied");
    }

    @Override
    public Verdict lost(Resolution.Lost lost) {
      return new Verdict(ExitCode.UNKNOWN, "unknown: " + lost.why());
    }
  }
}
