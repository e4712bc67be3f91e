// Owning pointers for OpenSSL's objects, and its errors. Any thread.
//
// OpenSSL keeps errors in a queue for each thread, and an old one would be taken for that of the
// next call. Whoever meets an error empties the queue, so no call has to do that beforehand.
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
