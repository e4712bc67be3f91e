#include "server/cluster/links/start_probe.h"

#include <utility>

#include "resp/request.h"
#include "server/cluster/wire/peer_fields.h"

namespace kvorum::server {
namespace {

// It is a form of HELLO, as that is what a node takes without a login.
constexpr std::string_view kProbeWord = "WHO";
constexpr int64_t kProbeTimeoutUs = 2'000'000;
constexpr resp::ReplyLimits kProbeReplyLimits = {.max_depth = 1,
                                                 .max_elements = 1,
                                                 .max_bulk_bytes = 4096,
                                                 .max_line_bytes = 4096,
                                                 .max_reply_bytes = 4096};

}  // namespace

StartProbe::Answer StartProbe::ask(std::string address) {
  questions_.push_back({std::move(address), std::make_shared<Answer::element_type>()});
  return questions_.back().answer;
}

void StartProbe::tick() {
  if (questions_.empty()) return;
  if (!channel_.has_value()) channel_.emplace(host_, LinkKind::kPeer, own_.node.value(), *this);
  if (!channel_->active()) {
    deadline_us_ = host_.monotonic_us() + kProbeTimeoutUs;
    channel_->dial(questions_.front().address, kProbeReplyLimits);
  } else if (host_.monotonic_us() >= deadline_us_) {
    finish({});
  }
}

void StartProbe::connected() {
  std::string request;
  resp::append_request(request, {"REPLCONF", "HELLO", kProbeWord, peer::hex(own_.incarnation)});
  channel_->send(std::move(request));
}

void StartProbe::received(std::string_view bytes) {
  const std::string error = channel_->read_replies(bytes, [this](const resp::Reply& reply) {
    const auto number =
        static_cast<uint64_t>(reply.type == resp::Reply::Type::kInteger ? reply.integer : 0);
    finish({number / 2, number % 2 == 1});
  });
  if (!error.empty()) finish({});
}

void StartProbe::finish(Found found) {
  channel_->hang_up();
  *questions_.front().answer = found;
  questions_.pop_front();
}

std::optional<int64_t> StartProbe::reply_to(resp::Arguments hello, const storage::Identity& own,
                                            Found self) {
  if (hello.size() != 4 || hello[2] != kProbeWord) return std::nullopt;
  if (hello[3] != peer::hex(own.incarnation)) return 0;
  return static_cast<int64_t>(2 * self.start + (self.has_leader ? 1 : 0));
}

}  // namespace kvorum::server
