#include "resp/request.h"

#include "resp/reply_writer.h"

namespace kvorum::resp {

void append_request(std::string& out, std::span<const std::string_view> arguments) {
  ReplyWriter writer(out, Protocol::kResp2);
  writer.array(arguments.size());
  for (const std::string_view argument : arguments) writer.bulk(argument);
}

std::string encode_request(std::initializer_list<std::string_view> arguments) {
  std::string out;
  append_request(out, arguments);
  return out;
}

}  // namespace kvorum::resp
