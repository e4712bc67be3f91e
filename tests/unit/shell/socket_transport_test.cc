#include "server/shell/net/socket_transport.h"

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <string>
#include <string_view>
#include <vector>

namespace kvorum::server {
namespace {

// A transport on one end of a pair of Unix sockets; the test has the other end.
class SocketTransportTest : public testing::Test, protected TransportEvents {
 protected:
  using Outcome = Transfer::Outcome;

  void SetUp() override {
    ::signal(SIGPIPE, SIG_IGN);
    ASSERT_EQ(uv_loop_init(&loop_), 0);
    std::array<int, 2> ends{};
    ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()), 0);
    other_end_ = ends[1];
    transport_ = &make_socket_transport(&loop_, SocketKind::kUnix, *this);
    ASSERT_TRUE(transport_->accept(ends[0]).ok());
  }
  void TearDown() override {
    transport_->close();
    EXPECT_FALSE(closed_) << "only in a turn of the loop";
    const size_t finished = finished_writes_.size();
    uv_run(&loop_, UV_RUN_DEFAULT);
    EXPECT_TRUE(closed_);
    EXPECT_EQ(finished_writes_.size(), finished) << "closed() is the only event after close()";
    EXPECT_EQ(uv_loop_close(&loop_), 0);
    if (other_end_ >= 0) ::close(other_end_);
  }

  std::span<char> input_room() override { return std::span(buffer_).first(room_bytes_); }
  void received(Transfer transfer) override {
    input_.append(buffer_.data(), transfer.bytes);
    last_outcome_ = transfer.outcome;
    if (!transfer.done()) transport_->stop_reading();
  }
  void write_finished(bool succeeded) override { finished_writes_.push_back(succeeded); }
  void closed() override { closed_ = true; }

  void send(std::string_view bytes) const {
    EXPECT_EQ(::write(other_end_, bytes.data(), bytes.size()), static_cast<ssize_t>(bytes.size()));
  }
  // Everything that has arrived at the other end.
  std::string take_output() const {
    std::string output;
    std::array<char, 4096> part{};
    for (ssize_t got = 0; (got = ::read(other_end_, part.data(), part.size())) > 0;) {
      output.append(part.data(), static_cast<size_t>(got));
    }
    return output;
  }
  // Writes until there is no room; returns how many bytes that took.
  size_t fill_socket() {
    const std::string block(4096, 'f');
    size_t bytes = 0;
    for (Transfer sent; (sent = transport_->write_now(block)).done();) bytes += sent.bytes;
    return bytes;
  }

  uv_loop_t loop_{};
  Transport* transport_ = nullptr;
  int other_end_ = -1;
  std::array<char, 4> buffer_{};
  size_t room_bytes_ = buffer_.size();
  std::string input_;
  Outcome last_outcome_ = Outcome::kNotNow;
  std::vector<bool> finished_writes_;
  bool closed_ = false;
};

TEST_F(SocketTransportTest, TheLoopDeliversInputAndThenItsEnd) {
  send("longer than the room");
  ::shutdown(other_end_, SHUT_WR);
  ASSERT_TRUE(transport_->start_reading().ok());
  uv_run(&loop_, UV_RUN_DEFAULT);
  EXPECT_EQ(input_, "longer than the room");
  EXPECT_EQ(last_outcome_, Outcome::kEnded);
  EXPECT_TRUE(transport_->write_now("reply").done());
  EXPECT_EQ(take_output(), "reply");
}

TEST_F(SocketTransportTest, WithoutRoomTheInputStaysInTheSocket) {
  send("abc");
  room_bytes_ = 0;
  ASSERT_TRUE(transport_->start_reading().ok());
  uv_run(&loop_, UV_RUN_DEFAULT);
  EXPECT_EQ(last_outcome_, Outcome::kNoRoom);
  EXPECT_EQ(transport_->read_now(buffer_).bytes, 3U);
}

TEST_F(SocketTransportTest, InputAndItsEndAreSeenWithoutTheLoop) {
  EXPECT_FALSE(transport_->poll_now().readable);
  EXPECT_EQ(transport_->read_now(buffer_).outcome, Outcome::kNotNow);
  send("abc");
  const std::array<const Transport*, 1> all = {transport_};
  EXPECT_TRUE(Transport::poll_now(all).at(0).readable);
  EXPECT_FALSE(transport_->poll_now().input_ended);
  ::shutdown(other_end_, SHUT_WR);
  EXPECT_TRUE(transport_->poll_now().input_ended) << "before the input is read";
  EXPECT_FALSE(transport_->poll_now().broken);
  EXPECT_EQ(transport_->read_now(buffer_).bytes, 3U);
  EXPECT_EQ(transport_->read_now(buffer_).outcome, Outcome::kEnded);
  ASSERT_TRUE(transport_->start_reading().ok());
  uv_run(&loop_, UV_RUN_DEFAULT);
  EXPECT_EQ(last_outcome_, Outcome::kEnded) << "the loop sees the end again";
}

TEST_F(SocketTransportTest, ClosingWithUnreadOutputIsAReset) {
  EXPECT_TRUE(transport_->write_now("unread").done());
  ::close(other_end_);
  other_end_ = -1;
  EXPECT_TRUE(transport_->poll_now().broken);
  EXPECT_EQ(transport_->read_now(buffer_).outcome, Outcome::kReset);
  const Transfer sent = transport_->write_now("more");
  EXPECT_EQ(sent.outcome, Outcome::kFailed);
  EXPECT_STREQ(sent.reason, "broken pipe");
}

TEST_F(SocketTransportTest, PiecesAreWrittenInOrder) {
  const std::array<std::string_view, 3> pieces = {"one ", "two ", "three"};
  EXPECT_EQ(transport_->write_now(pieces).bytes, 13U);
  EXPECT_EQ(take_output(), "one two three");
}

TEST_F(SocketTransportTest, ALaterWriteIsCopiedAndNothingOvertakesIt) {
  const size_t filled = fill_socket();
  std::string bytes = "later";
  ASSERT_TRUE(transport_->write_later(bytes));
  bytes = "other";
  EXPECT_EQ(transport_->unconfirmed_bytes(), 5U);
  EXPECT_EQ(take_output().size(), filled);
  EXPECT_EQ(transport_->write_now("now").outcome, Outcome::kNotNow);
  uv_run(&loop_, UV_RUN_DEFAULT);
  EXPECT_EQ(finished_writes_, std::vector<bool>{true});
  EXPECT_EQ(take_output(), "later");
  EXPECT_EQ(transport_->unconfirmed_bytes(), 0U);
}

TEST_F(SocketTransportTest, AWriteUnderWayDoesNotDelayClosing) {
  fill_socket();
  EXPECT_TRUE(transport_->write_later("never read"));  // TearDown() closes
}

TEST_F(SocketTransportTest, ShuttingDownNeedsNoTurnOfTheLoop) {
  transport_->shut_down();
  EXPECT_EQ(::read(other_end_, buffer_.data(), buffer_.size()), 0);
}

}  // namespace
}  // namespace kvorum::server
