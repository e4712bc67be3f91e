// A name and its value, for replies that are maps. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "resp/reply_writer.h"

namespace kvorum::server {

inline void reply_field(resp::ReplyWriter& reply, std::string_view name, std::string_view text) {
  reply.bulk(name);
  reply.bulk(text);
}

inline void reply_field(resp::ReplyWriter& reply, std::string_view name, int64_t number) {
  reply.bulk(name);
  reply.integer(number);
}

}  // namespace kvorum::server
