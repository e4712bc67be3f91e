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

StartProbe::Answer StartProbe::ask(std::string address, const storage::InstanceId& instance) {
  questions_.push_back({std::move(address), instance, std::make_shared<Answer::element_type>()});
  return questions_.back().answer;
}

void StartProbe::tick() {
  if (questions_.empty()) return;
  if (!channel_.has_value()) channel_.emplace(host_, LinkKind::kPeer, own_.node.value(), *this);
  if (!channel_->active()) {
    deadline_us_ = host_.monotonic_us() + kProbeTimeoutUs;
    channel_->dial(questions_.front().address, kProbeReplyLimits);
  } else if (host_.monotonic_us() >= deadline_us_) {
    finish(0);
  }
}

void StartProbe::connected() {
  std::string request;
  resp::append_request(request,
                       {"REPLCONF", "HELLO", kProbeWord, peer::hex(questions_.front().instance)});
  channel_->send(std::move(request));
}

void StartProbe::received(std::string_view bytes) {
  const std::string error = channel_->read_replies(bytes, [this](const resp::Reply& reply) {
    finish(reply.type == resp::Reply::Type::kInteger ? static_cast<uint64_t>(reply.integer) : 0);
  });
  if (!error.empty()) finish(0);
}

void StartProbe::finish(uint64_t start) {
  channel_->hang_up();
  *questions_.front().answer = start;
  questions_.pop_front();
}

std::optional<uint64_t> StartProbe::reply_to(resp::Arguments hello,
                                             const storage::InstanceId& own_instance,
                                             uint64_t own_start) {
  if (hello.size() != 4 || hello[2] != kProbeWord) return std::nullopt;
  return hello[3] == peer::hex(own_instance) ? own_start : 0;
}

}  // namespace kvorum::server
