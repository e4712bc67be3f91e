#include "server/import/command_replay.h"

#include <utility>

#include "base/text.h"
#include "server/engine/script_numbers.h"
#include "server/import/imported_indexes.h"

namespace kvorum::server {
namespace {

// It does the same in whichever database it runs.
bool is_for_all_databases(const Command& command) {
  return command.name == "flushall" || command.name == "swapdb" ||
         (command.group == "scripting" && (command.flags & command_flag::kScript) == 0);
}

}  // namespace

CommandReplay::CommandReplay(ReplayNode& node, storage::RdbInput& input, const std::string& path,
                             ReplayRules rules, ImportReport& report)
    : node_(node), reader_(input, path), path_(path), rules_(rules), report_(report) {}

absl::Status CommandReplay::run(absl::FunctionRef<void()> step) {
  using Found = storage::AofReader::Found;
  node_.select_first_database();
  while (true) {
    const absl::StatusOr<Found> found = reader_.next();
    if (!found.ok()) return found.status();
    if (*found != Found::kCommand) {
      absl::Status status = end(*found == Found::kCutShort);
      // Only Redis before 7.0 wrote scripts into such a file, which need not name its server.
      if (status.ok() && scripts_ > 0)
        node_.apply({.database = storage::kSystemDatabase,
                     .key = kScriptNumbers,
                     .value = kSeventeenDigits});
      return status;
    }
    if (absl::Status status = take_command(); !status.ok()) return status;
    if (transaction_offset_.has_value()) continue;
    node_.keep();
    report_.commands += std::exchange(unkept_commands_, 0);
    step();
  }
}

absl::Status CommandReplay::take_command() {
  resp::Arguments arguments = reader_.arguments();
  std::string unknown;
  const Command* command = node_.find(arguments, unknown);
  const IndexAction action = index_action_of(arguments);
  if (command == nullptr) return cannot_take(unknown);
  if (command->group == "transactions") {
    // As in Redis, a MULTI inside a transaction and an EXEC outside of one are passed over.
    const uint64_t begin = transaction_offset_.value_or(reader_.offset());
    transaction_offset_ = command->name == "multi" ? std::optional(begin) : std::nullopt;
    return absl::OkStatus();
  }
  if ((command->flags & command_flag::kSelects) != 0) {
    in_missing_database_ =
        base::parse_integer<uint64_t>(arguments[1]).value_or(0) >= node_.databases();
    if (in_missing_database_) return absl::OkStatus();
  } else if (in_missing_database_ && !is_for_all_databases(*command)) {
    return cannot_take(base::concat("it is for a database above ", node_.databases() - 1,
                                    " (see the option databases)"));
  }
  if (command->name == "ft._createifnx" && !drop_flushed_index(arguments[1], node_)) {
    const absl::Status status = cannot_take_index(IndexAction::kSetAlias, arguments[1],
                                                  "an index is created with its name");
    if (!status.ok()) return status;
  }
  const std::string_view error = node_.run(*command, arguments);
  if (!error.empty() && action != IndexAction::kNone && !node_.met_limit())
    return cannot_take_index(action, arguments[1], error);
  if (!error.empty()) return cannot_take(error, /*may_skip=*/!node_.met_limit());
  ++unkept_commands_;
  if ((command->flags & command_flag::kScript) != 0) ++scripts_;
  return absl::OkStatus();
}

absl::Status CommandReplay::cannot_take(std::string_view why, bool may_skip) {
  constexpr size_t kMaxNameBytes = 64;
  constexpr size_t kMaxSkippedNames = 100;
  const std::string name = shown_text(base::upper(reader_.arguments()[0].substr(0, kMaxNameBytes)));
  const auto describe = [&] {
    return base::concat(path_, ": offset ", reader_.offset(), ": ", name,
                        " cannot be imported: ", shown_text(why));
  };
  if (!may_skip) return absl::FailedPreconditionError(describe());
  if (!rules_.skip_unsupported) {
    return absl::FailedPreconditionError(base::concat(describe(), kSkipHint));
  }
  const bool listed = report_.skipped.size() < kMaxSkippedNames || report_.skipped.contains(name);
  ImportReport::Skipped& skipped = report_.skipped[listed ? name : "others"];
  if (skipped.count++ == 0) skipped.first = describe();
  return absl::OkStatus();
}

absl::Status CommandReplay::cannot_take_index(IndexAction action, std::string_view name,
                                              std::string_view why) {
  absl::Status status = cannot_take(base::concat(index_subject(action, name), ": ", why));
  if (status.ok()) leave_out_index(action, name, why, node_, report_);
  return status;
}

absl::Status CommandReplay::end(bool inside_command) {
  if (scripts_ > 0) {
    report_.warn(base::concat(path_, ": ", scripts_,
                              " scripts were run again: check the data if they use math.random or "
                              "the order of a set"));
  }
  if (!inside_command && !transaction_offset_.has_value()) return absl::OkStatus();
  const uint64_t begin = transaction_offset_.value_or(reader_.offset());
  const std::string what =
      base::concat(path_, ": offset ", begin, ": the last ",
                   transaction_offset_.has_value() ? "transaction" : "command", " is cut short");
  if (!rules_.must_be_whole.empty()) {
    return absl::DataLossError(base::concat(what, ", and ", rules_.must_be_whole));
  }
  node_.take_back();
  report_.warn(base::concat(what, ": its ", reader_.offset() + reader_.bytes() - begin,
                            " bytes are left out"));
  return absl::OkStatus();
}

}  // namespace kvorum::server
