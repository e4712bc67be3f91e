// An archive's store in memory that several nodes share, with the faults of a remote one.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "storage/archive/directory_store.h"
#include "storage/disk/whole_file.h"
#include "tests/support/simulated_disk.h"

namespace kvorum::storage {

class FaultyBucket {
 public:
  enum class Fault : uint8_t {
    kNone,
    kRefused,     // no effect
    kAnswerLost,  // it takes effect, and reports an error
    kLate,        // a put or removal reports an error, and takes effect at deliver_late()
    kTorn,        // a put of a new object leaves half of it
  };

  // `files` are those of the node that uses the result. Both outlive it.
  std::shared_ptr<ArchiveStore> connect(FileSystem& files) {
    return std::make_shared<Connection>(*this, files);
  }
  // Delivers one of the late calls, so that they can arrive in any order.
  void deliver_late(uint64_t choice) {
    if (late_.empty()) return;
    const auto call = late_.begin() + static_cast<ptrdiff_t>(choice % late_.size());
    (*call)().IgnoreError();
    late_.erase(call);
  }
  size_t late_calls() const { return late_.size(); }

  SimulatedDisk disk;
  const std::unique_ptr<ArchiveStore> sound = make_directory_store(disk, "bucket", 1);
  std::function<Fault()> draw_fault = [] { return Fault::kNone; };  // for each call
  uint64_t puts = 0;
  // Is told of each put when it is sent, whatever becomes of it.
  std::function<void(const std::string& folder, const std::string& name, std::string_view bytes)>
      on_put;
  std::function<void(const std::string& folder, ArchiveStore::Depth)> on_list;
  std::function<void()> on_change;  // after a put or removal has taken effect

 private:
  absl::Status changed(absl::Status status) {
    if (on_change) on_change();
    return status;
  }

  class Connection final : public ArchiveStore {
   public:
    Connection(FaultyBucket& bucket, FileSystem& files) : bucket_(bucket), files_(files) {}

    const std::string& shown() const override { return bucket_.sound->shown(); }
    bool downloads() const override { return true; }
    absl::Status put(const std::string& folder, const std::string& name,
                     std::string_view bytes) override {
      ++bucket_.puts;
      if (bucket_.on_put) bucket_.on_put(folder, name, bytes);
      const Fault fault = bucket_.draw_fault();
      if (fault == Fault::kTorn && !bucket_.disk.exists("bucket/" + folder + "/" + name)) {
        bucket_.sound->put(folder, name, bytes.substr(0, bytes.size() / 2)).IgnoreError();
      }
      return change(fault, [bucket = &bucket_, folder, name, copy = std::string(bytes)] {
        return bucket->changed(bucket->sound->put(folder, name, copy));
      });
    }
    absl::Status put_file(const std::string& folder, const std::string& name,
                          const std::string& path) override {
      const auto bytes = read_whole_file(files_, path);
      return bytes.ok() ? put(folder, name, *bytes) : bytes.status();
    }
    absl::StatusOr<std::vector<std::string>> list_folders() override {
      return bucket_.sound->list_folders();
    }
    absl::Status list(const std::string& folder, Depth depth, Visit visit) override {
      if (bucket_.on_list) bucket_.on_list(folder, depth);
      return with(bucket_.draw_fault(), [&] { return bucket_.sound->list(folder, depth, visit); });
    }
    absl::StatusOr<std::string> fetch(const std::string& folder, std::span<const std::string> names,
                                      const std::string& scratch, Reach /*reach*/) override {
      for (const std::string& name : names) {
        const auto bytes = read_whole_file(bucket_.disk, "bucket/" + folder + "/" + name);
        if (!bytes.ok()) continue;
        absl::Status status = replace_file(files_, scratch + "/" + name, *bytes);
        if (!status.ok()) return status;
      }
      return scratch;
    }
    absl::Status remove(const std::string& folder, std::span<const std::string> names) override {
      const std::vector<std::string> copy(names.begin(), names.end());
      return change(bucket_.draw_fault(), [bucket = &bucket_, folder, copy] {
        return bucket->changed(bucket->sound->remove(folder, copy));
      });
    }
    void remove_folder(const std::string& folder) override { bucket_.sound->remove_folder(folder); }

   private:
    // `call` may outlive this connection.
    absl::Status change(Fault fault, const std::function<absl::Status()>& call) {
      if (fault == Fault::kLate) bucket_.late_.push_back(call);
      return with(fault, [&call] { return call(); });
    }
    static absl::Status with(Fault fault, absl::FunctionRef<absl::Status()> call) {
      if (fault == Fault::kNone) return call();
      if (fault == Fault::kAnswerLost) call().IgnoreError();
      return absl::UnavailableError("bucket: no answer");
    }

    FaultyBucket& bucket_;
    FileSystem& files_;
  };

  std::vector<std::function<absl::Status()>> late_;
};

}  // namespace kvorum::storage
