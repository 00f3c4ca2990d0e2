package io.ratiskv.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.cli.console.Arguments;
import io.ratiskv.cli.console.DurationConverter;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.If;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.TransactionResult;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

@Command(
    name = "txn",
    header = "Reads and writes several keys atomically.",
    description = {
      "Either all operations are applied or none is.",
      "Conditions come first: 'when KEY exists', 'when KEY absent', 'when KEY version NUMBER',"
          + " 'when KEY value VALUE', 'when KEY at-least NUMBER', 'when KEY at-most NUMBER'. If all"
          + " hold, the operations before 'else' are executed; otherwise those after it, and the"
          + " exit code is 9.",
      "Operations: 'put KEY VALUE', 'append KEY VALUE', 'increment KEY DELTA', 'delete KEY',"
          + " 'expire KEY TIME' with a duration such as 10m or 'never', 'get KEY'."
          + " Unlike 'kv expire', this 'expire' keeps the key's version.",
      "Prints a line for each get and each increment: the key, a tab, and the value. "
          + PrintingCommand.ESCAPES
    },
    footer = {
      "",
      "Examples:",
      "  kv txn put from/anna 10 put to/ben 10",
      "  kv txn put session/7 anna expire session/7 30m",
      "  kv txn when seat/12 absent then put seat/12 anna else get seat/12",
      "  kv txn when stock at-least 1 then increment stock -1",
      "Write -- before variables, which may start with a hyphen:",
      "  kv txn -- put \"$key\" \"$value\""
    })
public final class TxnCommand extends PrintingCommand {
  private record Step(String operation, String key) {}

  private final Transaction transaction = new Transaction();
  private final List<Step> then = new ArrayList<>();
  private final List<Step> otherwise = new ArrayList<>();
  private List<Step> steps = then;
  private Iterator<String> rest = Collections.emptyIterator();
  private String last = "";

  @Parameters(arity = "1..*", paramLabel = "WORD", description = "Conditions and operations.")
  private List<String> words = List.of();

  @Override
  protected int run(KvClient kv) {
    if (Arguments.after(parsed(), "WORD").stream()
        .dropWhile(ArgSpec::isPositional)
        .anyMatch(ArgSpec::isPositional)) {
      throw usage(
          "an option between the words of a transaction may be a key or a value."
              + " Write: kv txn [OPTIONS] -- WORD...");
    }
    rest = words.iterator();
    try {
      while (rest.hasNext()) {
        clause(next());
      }
    } catch (IllegalStateException e) {
      throw usage("'when' must come before 'else', and 'else' may appear only once");
    }
    TransactionResult result = kv.commit(transaction);
    print(result, result.applied() ? then : otherwise);
    if (!result.applied()) {
      shell.note(
          otherwise.isEmpty()
              ? "not applied: a condition failed"
              : "a condition failed, so the operations after 'else' were executed");
      return ExitCode.CONDITION_FAILED.number();
    }
    return ExitCode.DONE.number();
  }

  private void print(TransactionResult result, List<Step> executed) {
    for (int i = 0; i < executed.size(); i++) {
      String key = executed.get(i).key();
      if (executed.get(i).operation().equals("increment")) {
        byte[] sum = Long.toString(result.number(i)).getBytes(UTF_8);
        print(key.getBytes(UTF_8), sum, result.version());
      } else if (executed.get(i).operation().equals("get")) {
        GetResult read = result.value(i);
        if (read.found()) {
          print(key.getBytes(UTF_8), read.value(), read.version());
        } else {
          noSuchKey(key);
        }
      }
    }
    shell.flush();
  }

  private void clause(String word) {
    switch (word) {
      case "when" -> transaction.when(next(), condition(next()));
      case "then" -> {} // Optional; only for readability.
      case "else" -> {
        transaction.otherwise();
        steps = otherwise;
      }
      case "put" -> transaction.put(key(word), next());
      case "append" -> transaction.append(key(word), next());
      case "increment" -> transaction.increment(key(word), number());
      case "delete" -> transaction.delete(key(word));
      case "expire" -> transaction.expire(key(word), expiry(next()));
      case "get" -> transaction.get(key(word));
      default ->
          throw usage(
              "'"
                  + word
                  + "' is not when, then, else, put, append, increment, delete, expire or get");
    }
  }

  private If condition(String word) {
    return switch (word) {
      case "exists" -> If.exists();
      case "absent" -> If.absent();
      case "version" -> If.version(number());
      case "value" -> If.value(next());
      case "at-least" -> If.atLeast(number());
      case "at-most" -> If.atMost(number());
      default ->
          throw usage("'" + word + "' is not exists, absent, version, value, at-least or at-most");
    };
  }

  private static Expiry expiry(String word) {
    try {
      return word.equals("never")
          ? Expiry.never()
          : Expiry.after(new DurationConverter().convert(word));
    } catch (TypeConversionException e) {
      throw usage(e.getMessage() + "; or 'never'");
    }
  }

  private String next() {
    if (!rest.hasNext()) {
      throw usage("missing argument after '" + last + "'");
    }
    last = rest.next();
    return last;
  }

  /** Consumes the next word as the key of an operation, records the step, and returns the key. */
  private String key(String operation) {
    steps.add(new Step(operation, next()));
    return last;
  }

  private long number() {
    try {
      return Long.parseLong(next());
    } catch (NumberFormatException e) {
      throw usage("'" + last + "' is not a 64-bit integer");
    }
  }
}
