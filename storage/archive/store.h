// Where an archive lies: named objects in nested folders. Two implementations:
// directory_store.h and rclone_store.h. All calls block. One thread at a time, except cancel().
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace kvorum::storage {

// No error text has a credential. kCancelled: after cancel(). kDeadlineExceeded: the store is too
// slow. After any error, a put or removal may have happened or not.
// REQUIRES for all calls: folders and names come from object_name.h.
class ArchiveStore {
 public:
  using Visit = absl::FunctionRef<void(std::string_view name, uint64_t bytes)>;
  using Reach = absl::FunctionRef<void(uint64_t bytes)>;

  virtual ~ArchiveStore() = default;

  // For messages; without credentials.
  [[nodiscard]] virtual const std::string& shown() const = 0;

  // The object is durable when these return OK. One that is there with the same size stays
  // untouched, so a put may be repeated. An interrupted put may leave a shorter object.
  [[nodiscard]] virtual absl::Status put(const std::string& folder, const std::string& name,
                                         std::string_view bytes) = 0;
  [[nodiscard]] virtual absl::Status put_file(const std::string& folder, const std::string& name,
                                              const std::string& path) = 0;

  // The names at the top, which may include files. kNotFound: there is no such place.
  [[nodiscard]] virtual absl::StatusOr<std::vector<std::string>> list_folders() = 0;
  // In any order, and not as of one moment. A folder that does not exist is empty. The name of a
  // folder ends with a slash. With kTree, names are paths below `folder`, and a folder that has
  // objects may be left out.
  enum class Depth : uint8_t { kFolder, kTree };
  [[nodiscard]] virtual absl::Status list(const std::string& folder, Depth depth, Visit visit) = 0;

  // An encrypted store hides the names that it cannot decrypt, so with a wrong password it looks
  // empty. kFailedPrecondition: it has such names, and no others.
  [[nodiscard]] virtual absl::Status check_password() { return absl::OkStatus(); }

  // True: fetch() copies into `scratch`, an existing directory, and the caller has to remove the
  // copies, also after an error. False: it returns the store's own directory.
  [[nodiscard]] virtual bool downloads() const = 0;
  // Makes the objects readable as files, and returns their directory. A missing object is no error:
  // its file is missing or empty. kDataLoss: one of them cannot be decrypted. `reach` may be told
  // how many bytes have arrived.
  [[nodiscard]] virtual absl::StatusOr<std::string> fetch(const std::string& folder,
                                                          std::span<const std::string> names,
                                                          const std::string& scratch,
                                                          Reach reach) = 0;

  // In any order, and durably. A missing object is no error.
  [[nodiscard]] virtual absl::Status remove(const std::string& folder,
                                            std::span<const std::string> names) = 0;

  // Does nothing unless the folder is empty. A failure only costs later listings some time.
  virtual void remove_folder(const std::string& folder) = 0;

  // From now on, listings and fetches outlast an outage of some minutes. `tell` gets a line about
  // each wait.
  using Tell = std::function<void(std::string_view)>;
  void retry_reads(Tell tell) { tell_ = std::move(tell); }

  // Ends the call in progress, and fails all later ones until resume(). Any thread.
  void cancel() { cancelled_ = true; }
  // REQUIRES: no call is in progress.
  void resume() { cancelled_ = false; }
  [[nodiscard]] absl::Status check_cancelled() const {
    return cancelled_ ? absl::CancelledError(shown() + ": cancelled") : absl::OkStatus();
  }

 protected:
  const std::atomic<bool>& cancelled() const { return cancelled_; }
  const Tell& tell() const { return tell_; }  // null: the caller repeats what fails

 private:
  std::atomic<bool> cancelled_ = false;
  Tell tell_;
};

}  // namespace kvorum::storage
