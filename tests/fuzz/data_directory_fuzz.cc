// The small files of a data directory (the node's identity, the cluster's birth, the records that a
// deposed leader dropped) are read whole or refused; what was read is written again as it was.
//
// Input: which file, then how it is changed.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "server/cluster/members/birth_file.h"
#include "storage/keyspace/orphan_record.h"
#include "storage/log/identity.h"
#include "storage/log/orphan_file.h"
#include "storage/log/segment.h"
#include "tests/fuzz/checksums.h"
#include "tests/fuzz/edit.h"
#include "tests/fuzz/input.h"
#include "tests/support/log_driver.h"
#include "tests/support/simulated_disk.h"

namespace kvorum {
namespace {

using fuzz::Input;
using storage::SimulatedDisk;

constexpr char kDirectory[] = "data";

void change(Input& input, SimulatedDisk& disk, const std::string& path) {
  std::string contents = disk.contents(path);
  for (size_t left = input.below(4); left > 0; --left) fuzz::edit(input, contents);
  if (!input.one_in(8)) fuzz::seal_file(storage::test_identity(), path, contents);
  disk.set_contents(path, std::move(contents));
}

void check_identity(Input& input) {
  SimulatedDisk disk;
  storage::Identity newborn = storage::test_identity();
  CHECK(storage::open_data_directory(disk, kDirectory, newborn).ok());
  const std::string path = storage::join_path(kDirectory, "identity");
  change(input, disk, path);
  const auto identity = storage::read_identity(disk, kDirectory);
  if (identity.ok()) newborn.node = identity->node;
  const auto directory = storage::open_data_directory(disk, kDirectory, newborn);
  if (!directory.ok()) return;
  CHECK(identity.ok());
  const auto again = storage::read_identity(disk, kDirectory);
  CHECK(again.ok());
  CHECK(*again == directory->identity);
  CHECK(again->boot == identity->boot + 1);
}

void check_birth(Input& input) {
  SimulatedDisk disk;
  CHECK(disk.create_directory(kDirectory).ok());
  const storage::Identity identity = storage::test_identity();
  server::peer::Birth birth;
  birth.incarnation = identity.incarnation;
  birth.hash_seed = identity.hash_seed;
  storage::RecordHeader header;
  header.lsn = storage::Lsn{1};
  storage::encode_record(identity.incarnation, header, "members", birth.record);
  CHECK(server::save_birth(disk, kDirectory, birth).ok());
  const std::string path = storage::join_path(kDirectory, "birth");
  change(input, disk, path);
  const std::string before = disk.contents(path);
  const auto read = server::load_birth(disk, kDirectory);
  if (!read.ok()) return;
  CHECK(server::save_birth(disk, kDirectory, *read).ok());
  CHECK(disk.contents(path) == before);
}

void check_orphans(Input& input) {
  SimulatedDisk disk;
  CHECK(disk.create_directory(kDirectory).ok());
  const storage::Identity identity = storage::test_identity();
  std::string records;
  const storage::Position first{storage::Term{3}, storage::Lsn{5}};
  for (uint64_t i = 0; i <= input.below(5); ++i) {
    std::string effects;
    storage::Effect effect;
    effect.kind = static_cast<storage::EffectKind>(1 + input.below(11));
    effect.key = "key";
    effect.other_key = "other";
    storage::encode_effect(effect, effects);
    storage::RecordHeader header;
    header.lsn = storage::Lsn{first.lsn.value() + i};
    header.term = first.term;
    header.kind = storage::RecordKind::kEffects;
    storage::encode_record(identity.incarnation, header, effects, records);
  }
  const auto path = storage::write_orphan_file(disk, kDirectory, identity, first, records);
  CHECK(path.ok());
  change(input, disk, *path);
  const auto read = storage::read_orphan_file(disk, *path, identity);
  if (!read.ok()) return;
  const storage::MergeableRecords mergeable = storage::mergeable_records(*read);
  CHECK(mergeable.records.size() <= read->size());
}

}  // namespace
}  // namespace kvorum

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  kvorum::fuzz::Input input(data, size);
  switch (input.below(3)) {
    case 0:
      kvorum::check_identity(input);
      break;
    case 1:
      kvorum::check_birth(input);
      break;
    default:
      kvorum::check_orphans(input);
  }
  return 0;
}
