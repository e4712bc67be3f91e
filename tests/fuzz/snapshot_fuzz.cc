// A snapshot file is taken whole or refused, by the verifier and by the loader alike; what was
// loaded makes a snapshot again.
//
// Input: a few keys, then how the file that they give is changed.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "base/check.h"
#include "storage/keyspace/keyspace.h"
#include "storage/snapshot/snapshot_file.h"
#include "storage/snapshot/snapshot_loader.h"
#include "storage/snapshot/snapshot_reader.h"
#include "storage/snapshot/snapshot_writer.h"
#include "tests/fuzz/checksums.h"
#include "tests/fuzz/edit.h"
#include "tests/fuzz/input.h"
#include "tests/fuzz/values.h"
#include "tests/support/simulated_disk.h"

namespace kvorum::storage {
namespace {

using fuzz::Input;

constexpr char kSnapshotDirectory[] = "data";
constexpr uint64_t kNowMs = 1'700'000'000'000;

// Returns the hlc of the last change.
Hlc fill(Input& input, Keyspace& keyspace) {
  keyspace.keep_tombstones(input.one_in(2), Hlc{0});
  Hlc hlc{0};
  for (size_t left = input.below(16); left > 0; --left) {
    const std::string key(input.below(300), static_cast<char>('a' + input.below(4)));
    Effect effect;
    effect.kind = input.one_in(4) ? EffectKind::kDelete : EffectKind::kSet;
    effect.database = static_cast<uint8_t>(input.below(2));
    effect.key = key;
    effect.type = fuzz::any_type(input);
    const std::string value = fuzz::sample_value(effect.type, 1 + input.below(256));
    effect.value = value;
    effect.expiry_ms = input.one_in(4) ? static_cast<ExpiryMs>(kNowMs) : 0;
    Inverse inverse;
    keyspace.apply(effect, Stamp{++hlc, NodeId{1}}, inverse);
  }
  return hlc;
}

std::string write(SimulatedDisk& disk, Keyspace& keyspace, Hlc hlc) {
  SnapshotInfo info;
  info.node = NodeId{1};
  info.position = {Term{2}, Lsn{7}};
  info.hlc = hlc;
  info.membership = "members";
  SnapshotWriter writer(keyspace, info);
  while (writer.step(100)) {
  }
  const auto file = SnapshotFile::create(disk, kSnapshotDirectory, info.position.lsn);
  CHECK(file.ok());
  CHECK((*file)->write(writer.take_blocks()).ok());
  CHECK((*file)->sync().ok());
  CHECK((*file)->publish().ok());
  return (*file)->path();
}

absl::StatusOr<std::unique_ptr<Keyspace>> load(SimulatedDisk& disk, const std::string& path) {
  const auto reader = SnapshotReader::open(disk, path);
  if (!reader.ok()) return reader.status();
  auto keyspace = std::make_unique<Keyspace>((*reader)->info().hash_seed);
  SnapshotLoader loader(*keyspace, **reader);
  for (SnapshotBlock block;;) {
    const absl::StatusOr<bool> more = (*reader)->read_block(block);
    if (!more.ok()) return more.status();
    if (!*more) break;
    if (absl::Status status = loader.add(block); !status.ok()) return status;
  }
  if (absl::Status status = loader.finish(); !status.ok()) return status;
  return keyspace;
}

void check_snapshot(Input input) {
  SimulatedDisk disk;
  CHECK(disk.create_directory(kSnapshotDirectory).ok());
  Keyspace original(/*hash_seed=*/1);
  const Hlc hlc = fill(input, original);
  const std::string path = write(disk, original, hlc);
  std::string contents = disk.contents(path);
  for (size_t left = input.below(4); left > 0; --left) {
    fuzz::edit(input, contents);
    if (!input.one_in(8)) fuzz::seal_snapshot(contents);
  }
  disk.set_contents(path, contents);

  const auto report = verify_snapshot(disk, path);
  const auto loaded = load(disk, path);
  CHECK(report.ok() == loaded.ok()) << report.status() << " but " << loaded.status();
  if (!report.ok()) return;
  CHECK((*loaded)->digest() == report->footer.digest);
  const std::string second = write(disk, **loaded, report->info.hlc);
  const auto again = verify_snapshot(disk, second);
  CHECK(again.ok()) << again.status();
  CHECK(again->footer == report->footer);
}

}  // namespace
}  // namespace kvorum::storage

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  kvorum::storage::check_snapshot({data, size});
  return 0;
}
