#include "tests/simulation/regions/retry_client.h"

#include <algorithm>

namespace kvorum::simulation {

namespace {

constexpr char kRetryScript[] =
    "if redis.call('exists', KEYS[1]) == 0 then return redis.call('incr', KEYS[1]) end "
    "return ARGV[1] == 'fails' and redis.error_reply('ERR it exists') or 0";

}  // namespace

RetryClient::RetryClient(Federation& federation)
    : federation_(federation),
      world_(federation.world()),
      plan_(federation.plan()),
      random_(world_.random.next()),
      line_(world_, plan_.world.client_timeout_us) {
  federation_.count("retry answered by a write quorum", 0);
}

void RetryClient::start() {
  if (plan_.layout == Layout::kLeaderless) think();
}

void RetryClient::think() {
  if (stopped_) return;
  world_.queue.after(1 + random_.around(plan_.world.think_us), [this] { begin_write(); });
}

void RetryClient::begin_write() {
  site_ = &federation_.site(random_.below(plan_.sites.size()));
  if (!site_->log().member()) return think();
  write_quorum_ = plan_.draw_quorum(random_);
  key_ = base::concat("<retried ", ++writes_, ">");
  const std::vector<std::vector<Words>> kinds = {
      {{"MULTI"}, {"ONCE", key_}, {"INCR", key_}, {"EXEC"}},
      {{"ONCE", key_, "INCR", key_}},
      {{"SETNX", key_, "1"}},
      {{"GETDEL", key_}},
      {{"LREM", key_, "0", "element"}},
      {{"EVAL", kRetryScript, "1", key_, "succeeds"}},
      {{"EVAL", kRetryScript, "1", key_, "fails"}}};
  attempt_ = random_.pick(kinds);
  attempts_ = 0;
  line_.open(site_->nodes().front()->id());
  line_.ask({"SELECT", std::to_string(kLedgerDatabase)});
  line_.ask({"CLIENT", "REGIONS", "1", "1"});
  if (attempt_[0][0] == "GETDEL") line_.ask({"SET", key_, "1"});
  if (attempt_[0][0] == "LREM") line_.ask({"RPUSH", key_, "element"});
  const std::string read = random_.one_in(3) ? plan_.draw_quorum(random_).word : "1";
  line_.ask({"CLIENT", "REGIONS", read, write_quorum_.word},
            [this](const resp::Reply* reply) { fate_of(reply) == Fate::kDone ? send() : think(); });
}

void RetryClient::send() {
  ++attempts_;
  for (size_t i = 0; i + 1 < attempt_.size(); ++i) line_.ask(attempt_[i]);
  line_.ask(attempt_.back(), [this](const resp::Reply* reply) { answered(reply); });
}

void RetryClient::answered(const resp::Reply* reply) {
  if (fate_of(reply) != Fate::kDone && reply_text(reply).find("it exists") == std::string::npos) {
    return line_.is_open() && attempts_ < 3 && !stopped_ ? send() : think();
  }
  if (const MadeRecord* record = federation_.book().find(site_->log().table().self, key_)) {
    const auto copies = std::ranges::count_if(federation_.sites(), [record](const Site& site) {
      return site.log().has()[record->stamp.region] >= record->stamp.hlc;
    });
    if (static_cast<size_t>(copies) < write_quorum_.regions) {
      world_.fail("attempt ", attempts_, " of ", attempt_.back()[0], " ", key_,
                  " is answered with ", reply_text(reply), " though W is ", write_quorum_.word,
                  ", and ", copies, " regions have the write");
    }
    if (attempts_ > 1) federation_.count("retry answered by a write quorum");
  }
  think();
}

}  // namespace kvorum::simulation
