#include "tests/simulation/independent_writer.h"

#include <string>

namespace kvorum::simulation {

std::vector<CommandWords> IndependentWriter::setup() {
  return {{"CLIENT", "QUORUM", "majority"}, {"CLIENT", "CONSISTENCY", "linearizable"}};
}

void IndependentWriter::begin() {
  increments_.clear();
  count_ = in_doubt_ = 0;
  send_next();
}

void IndependentWriter::send_next() {
  constexpr size_t kMostUnanswered = 200;
  if (deliveries_.paused) return;
  if (increments_.size() < kMostUnanswered) {
    increments_.push_back(world_.random.one_in(4) ? 0 : 1);
    send({increments_.back() == 0 ? "GET" : "INCR", base::concat("independent:", connection())});
    flush();
  }
  const int64_t pause_us = world_.random.between(1, 2 * world_.parameters.sync_us);
  world_.queue.after(pause_us, [this, own = connection()] {
    if (own == connection()) send_next();
  });
}

void IndependentWriter::arrived(const resp::Reply& reply) {
  if (increments_.empty()) return report("a reply without a command");
  const int64_t increment = increments_.front();
  increments_.pop_front();
  if (reply.type == resp::Reply::Type::kError) {
    if (reply.text.starts_with("TIMEOUT")) in_doubt_ += increment;
    return judge_error(reply.text);
  }
  const int64_t count =
      increment != 0 ? reply.integer : base::parse_integer<int64_t>(reply.text).value_or(0);
  const int64_t surplus = count - count_ - increment;
  if (surplus < 0 || surplus > in_doubt_) {
    report(base::concat("the count is ", count, " after ", count_, " and ", increment,
                        " more, with ", in_doubt_, " in doubt"));
  }
  in_doubt_ -= surplus;
  count_ = count;
}

}  // namespace kvorum::simulation
