// What should be alike at all shards of a deployment. Belongs to the loop.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "server/engine/options/settings.h"

namespace kvorum::server {

struct ShardSettings {
  SettingValues users = {};      // their stored rules, with a hash in place of requirepass
  SettingValues functions = {};  // the code of each library
  SettingValues options = {};    // the cluster-wide ones that somebody has set
  // The options of quorums and elections. None at a shard with one member, which has no use for
  // them.
  SettingValues replication = {};
};

// One for each part of ShardSettings, in that order, and one for OwnSettings::read_indexes().
// Empty: it is not known, or not to be compared.
using SettingDigests = std::array<std::string, 5>;
inline constexpr std::array<std::string_view, 5> kSettingParts = {"users", "functions", "options",
                                                                  "replication", "indexes"};

// What becomes of the connections of a user whose rules change.
enum class OldLogins : uint8_t { kStay, kEnd };

// This shard's own. REQUIRES: this node leads.
class OwnSettings {
 public:
  virtual ~OwnSettings() = default;

  [[nodiscard]] virtual ShardSettings read() = 0;
  [[nodiscard]] virtual SettingDigests digests() = 0;
  // Replaces this shard's settings through its log. kUnavailable: call it again. kOutOfRange: it
  // has taken all but the options that do not fit its members.
  [[nodiscard]] virtual absl::Status take(const ShardSettings& wanted, OldLogins logins) = 0;
  // The search indexes, with aliases, synonyms and dictionaries (storage/search/parts/). They may
  // be too long to read for each move.
  [[nodiscard]] virtual std::string read_indexes() = 0;
  // Without the dictionaries. 0: it has no index.
  [[nodiscard]] virtual uint64_t digest_of_indexes() = 0;
  // As take().
  [[nodiscard]] virtual absl::Status take_indexes(std::string_view wanted) = 0;
  // nullopt: they cannot be changed now, or the members differ in requirepass.
  [[nodiscard]] virtual std::optional<SettingValues> read_users() = 0;
  // Replaces the users, in the open record. False: it keeps its own. REQUIRES: read_users() has
  // just returned them.
  [[nodiscard]] virtual bool put_users(const SettingValues& wanted) = 0;
  // True if these rules give the user a login that this shard has withdrawn.
  [[nodiscard]] virtual bool has_withdrawn_login(std::string_view name, std::string_view rules) = 0;
  // True while requirepass-overlap keeps the default user's previous password valid.
  [[nodiscard]] virtual bool old_password_overlaps() = 0;
  // Writes a requirepass that a restart would forget to the open record. REQUIRES: as put_users().
  virtual void log_unsaved_password() = 0;
  // A password that take() has copied holds only until all members have a new requirepass.
  virtual void follow_new_password() = 0;
  // A user whom some member would allow more than these users do.
  [[nodiscard]] virtual std::optional<std::string> find_weaker_user(const SettingValues& model) = 0;
  // Why a member could not link with other shards as the leader; empty: none is known.
  [[nodiscard]] virtual std::string missing_secret_error() = 0;
  // False: they differ in requirepass, so read() does not speak for all of them.
  [[nodiscard]] virtual bool members_agree() = 0;
};

}  // namespace kvorum::server
