#include "server/shell/net/threads/doorbell.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "base/check.h"

namespace kvorum::server {

Doorbell::~Doorbell() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

absl::Status Doorbell::open(uv_loop_t* loop, std::function<void()> rang) {
  descriptor_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  const int error =
      descriptor_ < 0 ? uv_translate_sys_error(errno) : uv_poll_init(loop, &readable_, descriptor_);
  if (error != 0) return absl::UnavailableError(uv_strerror(error));
  rang_ = std::move(rang);
  readable_.data = this;
  uv_poll_start(&readable_, UV_READABLE, [](uv_poll_t* handle, int, int) {
    const auto* self = static_cast<Doorbell*>(handle->data);
    eventfd_t rings = 0;
    ::eventfd_read(self->descriptor_, &rings);  // first: what comes during the call rings again
    self->rang_();
  });
  return absl::OkStatus();
}

void Doorbell::ring() const { CHECK_EQ(::eventfd_write(descriptor_, 1), 0); }

void Doorbell::close() { uv_close(reinterpret_cast<uv_handle_t*>(&readable_), nullptr); }

}  // namespace kvorum::server
