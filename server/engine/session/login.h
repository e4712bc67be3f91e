// A session's user, and how it has authenticated. Only Logins (access/logins.h) changes this state.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>

namespace kvorum::server {

class Account;

using PasswordHash = std::array<char, 32>;  // SHA-256

// The numbers are sent between nodes.
enum class Evidence : uint8_t {
  kNothing = 0,  // the default user needs no password
  kPassword = 1,
  kCertificate = 2,
  kRescue = 3,  // the option rescue-access
};

struct Credential {
  Evidence evidence = Evidence::kNothing;
  PasswordHash password = {};

  bool operator==(const Credential&) const = default;
};

struct Login {
  std::shared_ptr<Account> account;  // null: the default user, with every right
  bool restricted = false;           // the account lacks some right
  bool revoked = false;              // the session ends when its commands are answered
  bool awaits_users = false;         // connected before the users were loaded or committed
  Credential credential;
  // Not 0 if this node's users may have been stale at the login. The credential is checked again at
  // each change of users, until Logins::sure_until_us() has reached this time.
  int64_t unverified_us = 0;
};

// What a node tells the leader of a client whose commands it forwards.
struct RemoteLogin {
  std::string user = "default";
  uint64_t user_id = 0;
  bool verified = true;
  Credential credential;  // for a verified login, only Evidence::kRescue is sent

  bool operator==(const RemoteLogin&) const = default;
};

}  // namespace kvorum::server
