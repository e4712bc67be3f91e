// Owning pointers for OpenSSL's objects, and its errors. Any thread.
//
// OpenSSL queues errors per thread, and a stale one would be blamed on the next call. Code that
// gets an error must empty the queue, so that no call has to do that beforehand.
#pragma once

#include <openssl/types.h>

#include <memory>

namespace kvorum::server {

struct OpenSslFree {
  void operator()(BIO* bio) const;
  void operator()(EVP_PKEY* key) const;
  void operator()(SSL* connection) const;
  void operator()(SSL_CTX* context) const;
  void operator()(X509* certificate) const;
  void operator()(X509_STORE* store) const;
};

template <class Object>
using OpenSslPointer = std::unique_ptr<Object, OpenSslFree>;

// The first error of the queue, as a static text. Empties the queue.
const char* take_openssl_error();

}  // namespace kvorum::server
