#include "storage/disk/compressed_file.h"

#include <zstd.h>

#include <algorithm>
#include <array>
#include <mutex>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "storage/disk/byte_order.h"
#include "storage/disk/crc32c.h"

namespace kvorum::storage {
namespace {

// Each frame has a skippable frame of 12 bytes before it: its two sizes and its checksum.
constexpr std::string_view kFramePrefix("\x5b\x2a\x4d\x18\x0c\0\0\0", 8);
constexpr size_t kFrameHeadBytes = 20;

class UnpackedFile final : public File {
 public:
  UnpackedFile(std::unique_ptr<File> file, std::string shown)
      : file_(std::move(file)), shown_(std::move(shown)) {}

  absl::Status find_frames() {
    const auto stored = file_->size();
    if (!stored.ok()) return stored.status();
    for (uint64_t offset = 0; offset < *stored;) {
      std::array<char, kFrameHeadBytes> head = {};
      const auto read = file_->read_at(offset, head.data(), head.size());
      if (!read.ok()) return read.status();
      const Frame frame{offset, size_, load_little_endian<uint32_t>(&head[8]),
                        load_little_endian<uint32_t>(&head[12]),
                        load_little_endian<uint32_t>(&head[16])};
      offset += head.size() + frame.packed_bytes;
      if (!std::string_view(head.data(), *read).starts_with(kFramePrefix) || offset > *stored ||
          frame.plain_bytes == 0 || frame.plain_bytes > kCompressedFrameBytes ||
          frame.packed_bytes > ZSTD_compressBound(frame.plain_bytes)) {
        return damaged(frame);
      }
      frames_.push_back(frame);
      size_ += frame.plain_bytes;
    }
    return absl::OkStatus();
  }

  absl::StatusOr<size_t> read_at(uint64_t offset, char* buffer, size_t size) const override {
    const std::lock_guard<std::mutex> guard(mutex_);
    size_t done = 0;
    while (done < size && offset + done < size_) {
      const Frame& frame =
          std::ranges::upper_bound(frames_, offset + done, {}, &Frame::plain_offset)[-1];
      if (absl::Status status = unpack(frame); !status.ok()) return status;
      done += plain_.copy(buffer + done, size - done, offset + done - frame.plain_offset);
    }
    return done;
  }
  absl::StatusOr<uint64_t> size() const override { return size_; }

  absl::Status write_at(uint64_t, std::span<const std::string_view>) override { return refuse(); }
  absl::Status sync() override { return refuse(); }
  absl::Status truncate(uint64_t) override { return refuse(); }
  absl::Status allocate(uint64_t) override { return refuse(); }

 private:
  struct Frame {
    uint64_t offset, plain_offset;
    uint32_t packed_bytes, plain_bytes, crc;
  };

  absl::Status unpack(const Frame& frame) const {
    if (unpacked_ == &frame) return absl::OkStatus();
    unpacked_ = nullptr;
    std::string packed(frame.packed_bytes, '\0');
    const auto read = file_->read_at(frame.offset + kFrameHeadBytes, packed.data(), packed.size());
    if (!read.ok()) return read.status();
    plain_.resize(frame.plain_bytes);
    if (crc32c(packed) != frame.crc ||
        ZSTD_decompress(plain_.data(), plain_.size(), packed.data(), *read) != plain_.size()) {
      return damaged(frame);
    }
    unpacked_ = &frame;
    return absl::OkStatus();
  }

  absl::Status damaged(const Frame& frame) const {
    return absl::DataLossError(base::concat(shown_, ": offset ", frame.offset,
                                            ": a compressed frame is damaged or cut short"));
  }
  absl::Status refuse() const { return absl::InternalError(shown_ + ": open only for reading"); }

  const std::unique_ptr<File> file_;
  const std::string shown_;
  std::vector<Frame> frames_;
  uint64_t size_ = 0;
  mutable std::mutex mutex_;
  mutable const Frame* unpacked_ = nullptr;  // the one in `plain_`
  mutable std::string plain_;
};

}  // namespace

void FrameCompressor::FreeContext::operator()(ZSTD_CCtx* context) const { ZSTD_freeCCtx(context); }

void FrameCompressor::append(std::string_view plain, std::string& out) {
  constexpr int kFastLevel = -3, kUsualLevel = 1;
  if (context_ == nullptr) context_.reset(ZSTD_createCCtx());
  CHECK(context_ != nullptr) << "out of memory";
  for (size_t done = 0; done < plain.size(); done += kCompressedFrameBytes) {
    const std::string_view piece = plain.substr(done, kCompressedFrameBytes);
    buffer_.resize(std::max(buffer_.size(), ZSTD_compressBound(piece.size())));
    const size_t size =
        ZSTD_compressCCtx(context_.get(), buffer_.data(), buffer_.size(), piece.data(),
                          piece.size(), effort_ == Effort::kFast ? kFastLevel : kUsualLevel);
    CHECK(ZSTD_isError(size) == 0) << ZSTD_getErrorName(size);
    const std::string_view packed(buffer_.data(), size);
    out += kFramePrefix;
    append_little_endian(static_cast<uint32_t>(size), out);
    append_little_endian(static_cast<uint32_t>(piece.size()), out);
    append_little_endian(crc32c(packed), out);
    out += packed;
  }
}

absl::StatusOr<std::unique_ptr<File>> open_unpacked(FileSystem& files, const std::string& path,
                                                    const std::string& shown) {
  auto file = files.open(path, OpenMode::kRead);
  if (!file.ok()) return file;
  std::array<char, kFramePrefix.size()> start = {};
  const auto read = (*file)->read_at(0, start.data(), start.size());
  if (!read.ok()) return read.status();
  if (std::string_view(start.data(), *read) != kFramePrefix) return file;
  auto unpacked = std::make_unique<UnpackedFile>(*std::move(file), shown);
  if (absl::Status status = unpacked->find_frames(); !status.ok()) return status;
  return unpacked;
}

}  // namespace kvorum::storage
