// Encodes a command in RESP, as a client sends it. Pure.
#pragma once

#include <initializer_list>
#include <span>
#include <string>
#include <string_view>

#include "resp/reply_writer.h"

namespace kvorum::resp {

inline void write_command(std::span<const std::string_view> words, std::string& out) {
  ReplyWriter writer(out, Protocol::kResp2);
  writer.array(words.size());
  for (const std::string_view word : words) writer.bulk(word);
}

inline void write_command(std::initializer_list<std::string_view> words, std::string& out) {
  write_command(std::span(words.begin(), words.size()), out);
}

}  // namespace kvorum::resp
