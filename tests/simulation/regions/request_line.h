// A client's connection, with a callback for each reply. It must live as long as its world runs.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "resp/reply_reader.h"
#include "tests/simulation/world.h"

namespace kvorum::simulation {

using Words = std::vector<std::string>;

// Split at blanks.
[[nodiscard]] Words words_of(std::string_view command);
// "OK", "12", "nil", "[OK OK]", "-TRYAGAIN …"; "closed" for null.
[[nodiscard]] std::string reply_text(const resp::Reply* reply);

enum class Fate : uint8_t {
  kDone,
  kRefused,  // not executed, for a reason that faults or regions explain
  kUnknown,
  kFailed,  // any other error
};
[[nodiscard]] Fate fate_of(const resp::Reply* reply);

class RequestLine {
 public:
  // Null: the connection has ended. Never called from inside ask().
  using Answer = std::function<void(const resp::Reply* reply)>;

  // It is closed when a reply takes longer than `patience_us`.
  RequestLine(World& world, int64_t patience_us) : world_(world), patience_us_(patience_us) {}
  RequestLine(const RequestLine&) = delete;
  RequestLine& operator=(const RequestLine&) = delete;

  // Closes the present connection first.
  void open(Endpoint node);
  void close();
  [[nodiscard]] bool is_open() const { return connection_ != 0; }
  // What is asked in one event is sent as one pipeline.
  void ask(const Words& words, Answer answer = nullptr);

 private:
  void flush();
  void received(const std::string& bytes);

  World& world_;
  const int64_t patience_us_;
  Endpoint node_ = 0;
  SimulatedNetwork::ConnectionId connection_ = 0;
  resp::ReplyReader reader_;
  std::string unsent_;
  std::deque<Answer> waiting_;
  uint64_t asked_ = 0;
};

}  // namespace kvorum::simulation
