// What a source sends before its commands has the same result however it is cut. The first byte
// chooses the greeting, the second the size of the pieces.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "server/migration/source/source_wire.h"
#include "tests/fuzz/input.h"

namespace kvorum::fuzz::source_wire {
namespace {

using server::SourceWire;
using Stage = SourceWire::Stage;

struct Outcome {
  Stage stage = Stage::kGreeting;
  std::string sent, copy, id, info;
  int64_t offset = 0;
  size_t command_bytes = 0;
  bool operator==(const Outcome&) const = default;
};

Outcome receive(const SourceWire::Greeting& greeting, std::string_view bytes, size_t piece_bytes) {
  SourceWire wire(greeting);
  Outcome outcome;
  while (!bytes.empty() && wire.stage() < Stage::kCommands) {
    const std::string piece(bytes.substr(0, piece_bytes));  // so that a read beyond it is noticed
    std::string_view rest = piece;
    const Stage before = wire.stage();
    const std::string_view copied = wire.take(rest);
    CHECK(rest.size() < piece.size()) << "no progress";
    CHECK(wire.stage() >= before);
    CHECK(copied.empty() || (before == Stage::kCopy && wire.copies()));
    outcome.copy += copied;
    outcome.sent += wire.take_output();
    bytes.remove_prefix(piece.size() - rest.size());
  }
  outcome.stage = wire.stage();
  outcome.id = wire.id();
  outcome.info = wire.info();
  outcome.offset = wire.offset();
  CHECK(wire.failure().empty() == (outcome.stage != Stage::kFailed));
  // It goes into the log and into INFO.
  CHECK(wire.failure().find_first_of("\r\n") == std::string::npos);
  if (outcome.stage != Stage::kCommands) return outcome;
  outcome.command_bytes = bytes.size();
  CHECK(outcome.id.size() == 40 && outcome.offset >= 0);
  CHECK(wire.copies() ? !outcome.copy.empty() : outcome.offset == greeting.offset);
  CHECK(wire.copy_bytes() == 0 || wire.copy_bytes() == outcome.copy.size());
  return outcome;
}

void run(Input input) {
  const uint8_t choices = input.number();
  const size_t piece_bytes = size_t{1} + input.number();
  SourceWire::Greeting greeting;
  greeting.port = 6379;
  greeting.id = "?";
  if ((choices & 1) != 0) greeting.password = "password";
  if ((choices & 2) != 0) greeting.user = "user";
  if ((choices & 4) != 0) {
    greeting.id = std::string(40, 'a');
    greeting.offset = 1000;
  }
  if ((choices & 8) != 0) greeting.host = "host";
  greeting.asks_for_info = (choices & 16) != 0;
  const std::string_view bytes = input.bytes(SIZE_MAX);
  const Outcome whole = receive(greeting, bytes, SIZE_MAX);
  CHECK(receive(greeting, bytes, 1) == whole);
  CHECK(receive(greeting, bytes, piece_bytes) == whole);
}

}  // namespace
}  // namespace kvorum::fuzz::source_wire

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls it by this name
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  kvorum::fuzz::source_wire::run({data, size});
  return 0;
}
