#include "server/cluster/requests/missed_kills.h"

#include <string_view>

namespace kvorum::server {

namespace {

constexpr int64_t kMaxAgeUnitUs = 1'000'000;

// A node that is loading or busy with a script has to be asked again.
bool settles_kill(std::string_view reply) {
  return reply.starts_with(':') || reply.starts_with("-ERR");
}

}  // namespace

bool MissedKills::keep(storage::NodeId peer, const Words& command) {
  if (command.size() + 2 > peer::Request::kMaxWords) return false;
  if (kills_.size() >= kMostKills && !kills_.contains({peer, command})) return false;
  const int64_t now_us = clock_.monotonic_us();
  kills_[{peer, command}] = {now_us, now_us + kMaxAgeUnitUs};
  return true;
}

void MissedKills::tick() {
  std::erase_if(kills_, [&](const auto& row) {
    const NodeRequests::Call* call = row.second.call.get();
    return !cluster_.links().contains(row.first.first) ||
           (call != nullptr && call->reply.has_value() && settles_kill(*call->reply));
  });
  const int64_t now_us = clock_.monotonic_us();
  for (auto& [which, kill] : kills_) {
    const auto& [peer, command] = which;
    const bool under_way = kill.call != nullptr && !kill.call->over();
    if (under_way || now_us < kill.next_try_us || cluster_.ready_link(peer) == nullptr) continue;
    // MAXAGE spares the clients that have connected since.
    const std::string age = std::to_string((now_us - kill.missed_us) / kMaxAgeUnitUs);
    std::vector<std::string_view> words(command.begin(), command.end());
    words.insert(words.end(), {"maxage", age});
    kill.call = requests_.ask(peer, words, resp::Protocol::kResp2);
    kill.next_try_us = now_us + kMaxAgeUnitUs;
  }
}

}  // namespace kvorum::server
