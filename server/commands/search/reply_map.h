// Writes a map into a reply, and counts its pairs. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/text.h"
#include "resp/reply_writer.h"
#include "server/commands/search/access.h"

namespace kvorum::server {

class ReplyMap {
 public:
  explicit ReplyMap(resp::ReplyWriter& reply) : reply_(reply), mark_(reply.begin_map()) {}
  ~ReplyMap() { reply_.end_map(mark_, pairs_); }
  ReplyMap(const ReplyMap&) = delete;
  ReplyMap& operator=(const ReplyMap&) = delete;

  // The caller writes the value.
  resp::ReplyWriter& add(std::string_view name) {
    ++pairs_;
    reply_.simple_string(name);
    return reply_;
  }
  void text(std::string_view name, std::string_view value) { reply_index_text(add(name), value); }
  void count(std::string_view name, uint64_t value) {
    add(name).integer(static_cast<int64_t>(value));
  }
  void real(std::string_view name, double value) { add(name).real(value); }
  // `names` have blanks between them.
  void zeros(std::string_view names) {
    for (const std::string_view name : base::split(names, " ")) real(name, 0);
  }
  template <class Texts>
  void list(std::string_view name, const Texts& texts) {
    add(name).array(texts.size());
    for (const auto& each : texts) reply_index_text(reply_, each);
  }

 private:
  resp::ReplyWriter& reply_;
  const size_t mark_;
  size_t pairs_ = 0;
};

}  // namespace kvorum::server
