#include "server/regions/transport/link_wire.h"

#include <algorithm>

#include "base/text.h"
#include "resp/reply_writer.h"
#include "server/cluster/links/challenge.h"

namespace kvorum::server::link_wire {

namespace {

// Neither proof can be sent back as the other, nor be used between nodes that have the same secret.
constexpr std::string_view kDiallerLabel = "kvorum region dialler";
constexpr std::string_view kAcceptorLabel = "kvorum region acceptor";
constexpr std::string_view kOpenLinkLabel = "kvorum region again";

resp::ReplyWriter begin_unit(End from, size_t fields, std::string& out) {
  resp::ReplyWriter writer(out, resp::Protocol::kResp2);
  writer.array(from == End::kDialler ? fields + 2 : fields);
  if (from == End::kDialler) {
    writer.bulk("REPLCONF");
    writer.bulk("REGION");
  }
  return writer;
}

}  // namespace

void append_unit(End from, std::initializer_list<std::string_view> fields, std::string& out) {
  resp::ReplyWriter writer = begin_unit(from, fields.size(), out);
  for (const std::string_view field : fields) writer.bulk(field);
}

void append_data_head(End from, int64_t timeout_ms, size_t bytes, std::string& out) {
  resp::ReplyWriter writer = begin_unit(from, 3, out);
  writer.bulk(kData);
  writer.bulk_integer(timeout_ms);
  out += base::concat("$", bytes, "\r\n");
}

std::string proof_of_dialler(std::string_view secret, std::string_view challenge,
                             std::string_view nonce, std::string_view name) {
  return peer::mac(secret, {kDiallerLabel, kVersion, challenge, nonce, name});
}

std::string proof_of_acceptor(std::string_view secret, std::string_view diallers,
                              std::string_view role, std::string_view name) {
  return peer::mac(secret, {kAcceptorLabel, diallers, role, name});
}

std::string proof_on_open_link(std::string_view secret, End prover, std::string_view nonce) {
  const std::string_view end = prover == End::kDialler ? kDiallerLabel : kAcceptorLabel;
  return peer::mac(secret, {kOpenLinkLabel, end, nonce});
}

int64_t step_timeout_us(const Options& options) {
  return 1000 * std::clamp<int64_t>(options.region_timeout_ms, 1000, 5000);
}

}  // namespace kvorum::server::link_wire
