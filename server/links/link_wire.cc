#include "server/links/link_wire.h"

#include "base/text.h"
#include "resp/reply_writer.h"
#include "server/cluster/links/challenge.h"

namespace kvorum::server::link_wire {

namespace {

// Neither proof can be sent back as the other, nor be used between nodes that have the same secret.
std::string proof_label(const LinkProtocol& protocol, std::string_view step) {
  return base::concat("kvorum ", protocol.noun, " ", step);
}

resp::ReplyWriter begin_unit(const LinkProtocol& protocol, End from, size_t fields,
                             std::string& out) {
  resp::ReplyWriter writer(out, resp::Protocol::kResp2);
  writer.array(from == End::kDialler ? fields + 2 : fields);
  if (from == End::kDialler) {
    writer.bulk("REPLCONF");
    writer.bulk(protocol.word);
  }
  return writer;
}

}  // namespace

void append_unit(const LinkProtocol& protocol, End from,
                 std::initializer_list<std::string_view> fields, std::string& out) {
  resp::ReplyWriter writer = begin_unit(protocol, from, fields.size(), out);
  for (const std::string_view field : fields) writer.bulk(field);
}

void append_data_head(const LinkProtocol& protocol, End from, int64_t timeout_ms, size_t bytes,
                      std::string& out) {
  resp::ReplyWriter writer = begin_unit(protocol, from, 3, out);
  writer.bulk(kData);
  writer.bulk_integer(timeout_ms);
  out += base::concat("$", bytes, "\r\n");
}

std::string proof_of_dialler(const LinkProtocol& protocol, std::string_view secret,
                             std::string_view challenge, std::string_view nonce,
                             std::string_view name) {
  return peer::mac(secret, {proof_label(protocol, "dialler"), kVersion, challenge, nonce, name});
}

std::string proof_of_acceptor(const LinkProtocol& protocol, std::string_view secret,
                              std::string_view diallers, std::string_view role,
                              std::string_view name, std::string_view leader) {
  const std::string label = proof_label(protocol, "acceptor");
  return leader.empty() ? peer::mac(secret, {label, diallers, role, name})
                        : peer::mac(secret, {label, diallers, role, name, leader});
}

std::string proof_on_open_link(const LinkProtocol& protocol, std::string_view secret, End prover,
                               std::string_view nonce) {
  const std::string end = proof_label(protocol, prover == End::kDialler ? "dialler" : "acceptor");
  return peer::mac(secret, {proof_label(protocol, "again"), end, nonce});
}

}  // namespace kvorum::server::link_wire
