#include "tools/ctl/procedure.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_join.h"
#include "base/text.h"
#include "tools/ctl/attempts.h"

namespace kvorum::ctl {

std::string step_text(const Command& command, std::string_view address) {
  return base::concat(absl::StrJoin(command, " "), " at ", address);
}

Procedure::Procedure(const Options& options)
    : options_(options), end_(std::chrono::steady_clock::now() + options.timeout), deadline_(end_) {
  catch_stop_signals();
}

absl::Status Procedure::keep_trying(absl::FunctionRef<absl::Status()> attempt) {
  return keep_trying_until(deadline_, attempt);
}

bool Procedure::begin(const Plan& plan) {
  for (const std::string& step : plan) {
    if (shown_.insert(step).second) say("plan: " + step);
  }
  return !options_.dry_run;
}

absl::Status Procedure::send(NodeClient& node, const Command& command) {
  if (absl::Status stop = take_stop_signal(); !stop.ok()) return stop;
  has_sent_ = true;
  return node.ask(command).status();
}

absl::Status Procedure::send_and_say(NodeClient& node, const Command& command) {
  absl::Status status = send(node, command);
  if (status.ok()) say(done_.emplace_back(absl::StrJoin(command, " ")));
  return status;
}

void Procedure::on_failure(const std::string& name, Undo undo) {
  if (std::ranges::count(undo_list_, name, &NamedUndo::name) == 0)
    undo_list_.push_back({name, std::move(undo)});
}

void Procedure::forget(std::string_view prefix) {
  std::erase_if(undo_list_, [&](const NamedUndo& each) { return each.name.starts_with(prefix); });
}

void Procedure::begin_outage() {
  deadline_ = std::min(deadline_, std::chrono::steady_clock::now() + kShortTimeout);
}

absl::Status Procedure::finish(const absl::Status& status, std::string_view success) {
  if (status.ok()) {
    if (options_.dry_run) success = "dry run: no check has refused, and nothing has changed";
    if (!success.empty()) say(success);
    return status;
  }
  take_stop_signal().IgnoreError();  // a signal that came with the failure must not end the undo
  std::string text(status.message());
  if (text.ends_with('.')) text.pop_back();
  if (!has_sent_) text += ". Nothing has changed";
  if (!done_.empty()) text += ". Done: " + absl::StrJoin(done_, ", ");
  for (auto each = undo_list_.rbegin(); each != undo_list_.rend(); ++each)
    text += ". " + each->undo();
  if (has_sent_ && undo_list_.empty()) text += ". Repeat the command to finish it";
  return {status.code(), text};
}

}  // namespace kvorum::ctl
