// The replica's side of Redis's replication protocol before the command stream: the handshake, and
// the framing of the full copy (RDB). The input is untrusted. Pure; one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace kvorum::server {

// Appends AUTH. False: there is no password, so nothing is sent.
bool write_login(std::string_view user, std::string_view password, std::string& out);

class SourceWire {
 public:
  struct Greeting {
    std::string user, password;
    int64_t port = 0;  // at which this node listens
    // The replication id and offset to resume from; "?" asks for a full copy.
    std::string id;
    int64_t offset = 0;
    std::string host = {};  // at which this node is reached; empty: that of the connection
    bool asks_for_info = false;
    std::string mark = {};  // own_cluster_mark(); empty: none is sent
  };
  enum class Stage : uint8_t { kGreeting, kAsking, kBeforeCopy, kCopy, kCommands, kFailed };

  explicit SourceWire(Greeting greeting);

  // Consumes the current stage's bytes from the front of `bytes`. Returns them if they are part of
  // the copy; the last part may include the end mark. REQUIRES: the stage is before kCommands.
  std::string_view take(std::string_view& bytes);
  // What has to be sent now.
  [[nodiscard]] std::string take_output();

  [[nodiscard]] Stage stage() const { return stage_; }
  [[nodiscard]] const std::string& failure() const { return failure_; }
  // After kGreeting: the source's INFO; empty if it was not asked for, or refused.
  [[nodiscard]] const std::string& info() const { return info_; }
  // After kAsking: whether a full copy follows, and the id and offset at which the commands start.
  [[nodiscard]] bool copies() const { return copies_; }
  [[nodiscard]] const std::string& id() const { return greeting_.id; }
  [[nodiscard]] int64_t offset() const { return greeting_.offset; }
  // 0: the source has not announced the size.
  [[nodiscard]] uint64_t copy_bytes() const { return copy_bytes_; }

 private:
  void take_greeting_reply(std::string_view line);
  void take_info_head(std::string_view line);
  void take_info(std::string_view& bytes);
  void ask();
  void take_answer(std::string_view line);
  void take_copy_head(std::string_view line);
  std::string_view take_copy(std::string_view& bytes);
  void fail(std::string_view what, std::string_view line);

  Greeting greeting_;
  Stage stage_ = Stage::kGreeting;
  std::string output_, line_, failure_;
  bool awaits_login_ = false;
  size_t replconfs_due_ = 0;
  std::string info_;
  size_t info_left_ = 0;  // unread bytes of the INFO reply, with its line end
  bool copies_ = false;
  uint64_t copy_bytes_ = 0, copy_left_ = 0;
  std::string end_mark_, copy_tail_;  // the mark may begin in the tail of what has come
};

}  // namespace kvorum::server
