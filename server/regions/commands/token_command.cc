// CLIENT TOKEN. A region's token is the cluster's own, and a vector by which other regions can go.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "server/cluster/commands/handlers.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/arguments.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/replies/awaited_token.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/session/session_token.h"
#include "server/regions/commands/handlers.h"
#include "server/regions/commands/no_region.h"
#include "server/regions/state/stored_state.h"
#include "storage/disk/crc32c.h"

namespace kvorum::server {

using storage::Hlc;
using storage::Position;

namespace {

// "k2.<the cluster's token>.<federation, vector and checksum, in base 64>"
constexpr std::string_view kRegionTokenPrefix = "k2.";

struct RegionToken {
  std::string_view local;
  uint32_t federation = 0;
  storage::VersionVector vector = {};
};

uint32_t federation_number(const storage::RegionTable& table) {
  return storage::crc32c(
      {reinterpret_cast<const char*>(table.federation.data()), table.federation.size()});
}

std::string encode_region_token(const RegionToken& token) {
  std::string bytes;
  storage::append_varint(token.federation, bytes);
  token.vector.append_to(bytes);
  storage::append_varint(storage::crc32c(base::concat(token.local, bytes)), bytes);
  return base::concat(kRegionTokenPrefix, token.local, ".", absl::WebSafeBase64Escape(bytes));
}

std::optional<RegionToken> decode_region_token(std::string_view text) {
  constexpr size_t kLongestToken = 4096;
  const size_t dot = text.rfind('.');
  std::string bytes;
  if (text.size() > kLongestToken || dot < kRegionTokenPrefix.size() ||
      !absl::WebSafeBase64Unescape(std::string(text.substr(dot + 1)), &bytes)) {
    return std::nullopt;
  }
  storage::FieldReader fields(bytes);
  RegionToken token{text.substr(kRegionTokenPrefix.size(), dot - kRegionTokenPrefix.size()),
                    fields.number<uint32_t>(), storage::VersionVector::take(fields)};
  return fields.ok() && encode_region_token(token) == text ? std::optional(token) : std::nullopt;
}

// False: there is no answer yet.
bool answer_awaited_token(Session& session) {
  const std::optional<std::string> outcome = check_awaited_token(session);
  if (!outcome.has_value()) return false;
  if (outcome->empty()) {
    session.writer().ok();
  } else {
    session.writer().error(*outcome);
  }
  return true;
}

// Answers as soon as `check` has an outcome.
void await_token(CommandContext& context, TokenCheck check) {
  Node& node = context.node;
  context.session.regions.awaited_token = std::move(check);
  if (answer_awaited_token(context.session)) return;
  auto blocked = std::make_unique<Blocked>();
  blocked->deadline_us =
      node.clock().monotonic_us() + 1000 * node.options().values().write_timeout_ms;
  blocked->try_finish = answer_awaited_token;
  blocked->on_timeout = [](Session& session) {
    session.writer().error(base::concat("TRYAGAIN ", kTokenIsLate));
  };
  node.waits().block(context.session, std::move(blocked));
}

// A follower may be so far behind that it does not know of the regions yet.
bool may_learn_of_regions(Node& node) {
  return regions_of(node).table() == nullptr && node.follows();
}

// The error if this node's region does not serve. Empty: it does, and so has a table.
std::string why_region_does_not_serve(Node& node) {
  const Regions& regions = regions_of(node);
  if (regions.table() == nullptr)
    return "ERR the token is from a region, and this cluster is not a region";
  return std::string(regions.refusals().of_all_keys());
}

// The keyspace tells whether this is a region, and its vector. So what the session has seen has to
// be applied here. The vector's entries may be of records that are not committed here, but are in
// the regions that made them.
bool reply_any_token(Node& node, Session& session) {
  const RecordLog& log = node.log();
  const Position shown = std::min(log.commit(), log.applied());
  if (session.reads.seen > shown) return false;
  if (!node.region_status().active) return reply_cluster_token(node, session);
  if (const std::string why = why_region_does_not_serve(node); !why.empty()) {
    session.writer().error(why);
    return true;
  }
  const storage::RegionTable* const table = regions_of(node).table();
  const std::string local = encode_token(log.disk().identity().incarnation, shown);
  RegionToken token{local, federation_number(*table), stored_progress(node.keyspace()).logged};
  const Hlc own = node.keyspace().newest_own_note();
  const Hlc committed = log.leading() ? log.commit_hlc() : log.applied_hlc();
  token.vector.raise(table->self, own == Hlc{0} ? committed : std::min(own, committed));
  session.writer().bulk(encode_region_token(token));
  return true;
}

class TokenWait {
 public:
  TokenWait(Node& node, const RegionToken& token)
      : node_(node), federation_(token.federation), wanted_(token.vector) {}

  std::optional<std::string> operator()(Session& session) {
    if (may_learn_of_regions(node_)) return std::nullopt;
    if (std::string why = why_region_does_not_serve(node_); !why.empty()) return why;
    const storage::RegionTable* const table = regions_of(node_).table();
    if (federation_ != federation_number(*table))
      return "ERR the token is from an unrelated region";
    const RecordLog& log = node_.log();
    storage::RegionProgress progress = stored_progress(node_.keyspace());
    progress.shown.raise(table->self, log.applied_hlc());
    for (const auto& [id, stamp] : wanted_) {
      const storage::Region* const region = table->find(id);
      if (region == nullptr || !region->gone || progress.logged[id] >= stamp) continue;
      return base::concat("ERR the token needs writes that were lost when region '", region->name,
                          "' was removed");
    }
    // A leader shows records before they are committed, and may lose them.
    if (!progress.shown.covers(wanted_) || (shown_at_ && shown_at_->term != log.applied().term)) {
      shown_at_.reset();
    }
    if (!progress.shown.covers(wanted_)) return std::nullopt;
    if (!shown_at_.has_value()) shown_at_ = log.applied();
    if (log.commit() < *shown_at_) return std::nullopt;
    session.reads.see(*shown_at_);
    return std::string();
  }

 private:
  Node& node_;
  uint32_t federation_;
  storage::VersionVector wanted_;
  std::optional<Position> shown_at_;
};

void take_region_token(CommandContext& context) {
  const std::optional<RegionToken> token = decode_region_token(context.arguments[2]);
  if (!token.has_value())
    return context.reply.error("ERR invalid token: use one that CLIENT TOKEN has returned");
  if (decode_token(context.node.log().disk().identity().incarnation, token->local).ok()) {
    return take_cluster_token(context, token->local);
  }
  await_token(context, TokenWait(context.node, *token));
}

// Another region's node gives a cluster's token as long as it does not know of the regions. That
// names only what was written before them, which every region has got with its copy.
std::optional<std::string> check_early_token(Node& node, std::string_view token) {
  if (may_learn_of_regions(node)) return std::nullopt;
  const Regions& regions = regions_of(node);
  const std::vector<storage::Region> none;
  for (const storage::Region& region : regions.table() ? regions.table()->regions : none) {
    const bool given = !region.removed && decode_token(region.incarnation, token).ok();
    if (given) return why_region_does_not_serve(node);
  }
  return "ERR the token is of another cluster";
}

bool may_be_early_token(Node& node, std::string_view token) {
  return !node.options().values().region_name.empty() &&
         absl::IsFailedPrecondition(
             decode_token(node.log().disk().identity().incarnation, token).status());
}

}  // namespace

// CLIENT TOKEN [token]
void client_token_command(CommandContext& context) {
  Node& node = context.node;
  if (context.arguments.size() > 3) return reply_subcommand_syntax(context);
  if (context.arguments.size() == 2) return give_token(context, reply_any_token);
  context.session.regions.awaited_token = nullptr;
  const std::string_view token = context.arguments[2];
  if (token.starts_with(kRegionTokenPrefix)) return take_region_token(context);
  if (!may_be_early_token(node, token)) return take_cluster_token(context, token);
  await_token(context, [&node, token = std::string(token)](Session& /*session*/) {
    return check_early_token(node, token);
  });
}

}  // namespace kvorum::server
