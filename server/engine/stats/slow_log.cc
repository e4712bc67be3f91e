#include "server/engine/stats/slow_log.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "server/engine/options/redaction.h"
#include "server/engine/session/session.h"

namespace kvorum::server {
namespace {

std::string trim(std::string_view argument) {
  if (argument.size() <= SlowLog::kMaxArgumentBytes) return std::string(argument);
  return base::concat(argument.substr(0, SlowLog::kMaxArgumentBytes), "... (",
                      argument.size() - SlowLog::kMaxArgumentBytes, " more bytes)");
}

}  // namespace

std::vector<std::string> SlowLog::shown(resp::Arguments arguments) {
  const bool too_many = arguments.size() > kMaxArguments;
  const std::vector<std::string_view> all = redact(arguments);
  const size_t kept = too_many ? kMaxArguments - 1 : all.size();
  std::vector<std::string> trimmed;
  for (size_t i = 0; i < kept; ++i) trimmed.push_back(trim(all[i]));
  if (too_many) trimmed.push_back(base::concat("... (", all.size() - kept, " more arguments)"));
  return trimmed;
}

void SlowLog::add(const Session& session, std::vector<std::string> shown, int64_t duration_us,
                  int64_t now_s) {
  entries_.push_front(
      {next_id_++, now_s, duration_us, std::move(shown), session.connection.address, session.name});
  const auto limit = static_cast<size_t>(std::max<int64_t>(options_.slowlog_max_len, 0));
  while (entries_.size() > limit) entries_.pop_back();
}

}  // namespace kvorum::server
