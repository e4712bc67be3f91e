#include "storage/json/cbor.h"

#include <cbor.h>

#include <bit>
#include <cmath>

#include "base/long_work.h"
#include "base/text.h"
#include "storage/json/quoting.h"
#include "storage/json/text.h"

namespace kvorum::json {
namespace {

// What one call of libcbor's streaming decoder reports.
struct CborToken {
  enum Type : uint8_t {
    kUnknown,
    kUnsigned,
    kNegative,
    kReal,
    kBoolean,
    kNull,
    kString,
    kBytes,
    kTag,
    kArray,
    kMap,
    kOpenArray,
    kOpenMap,
    kBreak
  };
  Type type = kUnknown;
  uint64_t number = 0;  // a value, a length, a tag, or the bits of a double
  std::string_view bytes = {};
};

template <CborToken::Type kType, class... Number>
void store_token(void* token, Number... number) {
  *static_cast<CborToken*>(token) = {kType, number...};
}
template <CborToken::Type kType, class Size>
void store_bytes(void* token, cbor_data data, Size size) {
  *static_cast<CborToken*>(token) = {kType, 0, {reinterpret_cast<const char*>(data), size}};
}
template <class Real>
void store_real(void* token, Real value) {
  store_token<CborToken::kReal>(token, std::bit_cast<uint64_t>(static_cast<double>(value)));
}

cbor_callbacks token_callbacks() {
  cbor_callbacks callbacks = cbor_empty_callbacks;
  callbacks.uint8 = store_token<CborToken::kUnsigned>;
  callbacks.uint16 = store_token<CborToken::kUnsigned>;
  callbacks.uint32 = store_token<CborToken::kUnsigned>;
  callbacks.uint64 = store_token<CborToken::kUnsigned>;
  callbacks.negint8 = store_token<CborToken::kNegative>;
  callbacks.negint16 = store_token<CborToken::kNegative>;
  callbacks.negint32 = store_token<CborToken::kNegative>;
  callbacks.negint64 = store_token<CborToken::kNegative>;
  callbacks.boolean = store_token<CborToken::kBoolean>;
  callbacks.null = store_token<CborToken::kNull>;
  callbacks.tag = store_token<CborToken::kTag>;
  callbacks.array_start = store_token<CborToken::kArray>;
  callbacks.map_start = store_token<CborToken::kMap>;
  callbacks.indef_array_start = store_token<CborToken::kOpenArray>;
  callbacks.indef_map_start = store_token<CborToken::kOpenMap>;
  callbacks.indef_break = store_token<CborToken::kBreak>;
  callbacks.string = store_bytes<CborToken::kString>;
  callbacks.byte_string = store_bytes<CborToken::kBytes>;
  callbacks.float2 = callbacks.float4 = store_real;
  callbacks.float8 = store_real;
  return callbacks;
}

struct TypedArray {
  uint64_t tag;
  size_t element_bytes;
  bool is_signed = false;
  std::optional<FloatWidth> width = std::nullopt;  // none: integers
};
constexpr TypedArray kTypedArrays[] = {
    {64, 1},
    {69, 2},
    {70, 4},
    {71, 8},
    {72, 1, true},
    {77, 2, true},
    {78, 4, true},
    {79, 8, true},
    {84, 2, true, FloatWidth::kFp16},
    {85, 4, true, FloatWidth::kFp32},
    {86, 8, true, FloatWidth::kFp64},
    {65536, 2, true, FloatWidth::kBf16},
};

double float_of_bits(uint64_t bits, FloatWidth width) {
  if (width == FloatWidth::kFp64) return std::bit_cast<double>(bits);
  if (width == FloatWidth::kFp32) return std::bit_cast<float>(static_cast<uint32_t>(bits));
  if (width == FloatWidth::kBf16) return std::bit_cast<float>(static_cast<uint32_t>(bits << 16));
  const int exponent = static_cast<int>(bits >> 10 & 31), fraction = static_cast<int>(bits & 1023);
  if (exponent == 31) return HUGE_VAL;
  const double size =
      exponent == 0 ? std::ldexp(fraction, -24) : std::ldexp(1024 + fraction, exponent - 25);
  return bits >> 15 != 0 ? -size : size;
}

class CborReader {
 public:
  explicit CborReader(std::string_view cbor) : cbor_(cbor) {}

  absl::StatusOr<std::string> read() {
    const bool understood = value(next(), 0);
    if (out_.size() > kMaxTextBytes) return too_long_error();
    if (too_deep_) return too_deep_error();
    // normalize() checks the UTF-8 and drops repeated names.
    if (understood && at_ == cbor_.size()) return normalize(out_);
    return absl::InvalidArgumentError(
        base::concat("damaged or unsupported CBOR at byte ", understood ? at_ : token_begin_));
  }

 private:
  CborToken next() {
    token_begin_ = at_;
    if (at_ == cbor_.size() || out_.size() > kMaxTextBytes) return {};
    CborToken token;
    const size_t left = cbor_.size() - at_;
    const cbor_decoder_result result = cbor_stream_decode(
        reinterpret_cast<cbor_data>(cbor_.data() + at_), left, &callbacks_, &token);
    // Older versions of libcbor overflow when they check a length close to 2^64.
    if (result.status != CBOR_DECODER_FINISHED || token.bytes.size() > left) return {};
    at_ += result.read;
    loop_.step_over(result.read);
    return token;
  }

  bool value(const CborToken& token, size_t depth) {
    switch (token.type) {
      case CborToken::kUnsigned:
        out_ += std::to_string(token.number);
        return true;
      case CborToken::kNegative:
        out_ += std::to_string(static_cast<int64_t>(~token.number));
        return token.number <= INT64_MAX;
      case CborToken::kReal:
        // Encoders write a double in fewer bytes where that is exact, so it keeps all its digits.
        return real(token.number, FloatWidth::kFp64);
      case CborToken::kBoolean:
        out_ += token.number != 0 ? "true" : "false";
        return true;
      case CborToken::kNull:
        out_ += "null";
        return true;
      case CborToken::kString:
        append_quoted(out_, token.bytes.substr(0, kMaxTextBytes));  // enough to pass the limit
        return true;
      case CborToken::kTag:
        return typed_array(token.number);
      case CborToken::kArray:
      case CborToken::kMap:
      case CborToken::kOpenArray:
      case CborToken::kOpenMap:
        too_deep_ = depth == kMaxDepth;
        return !too_deep_ && container(token, depth + 1);
      default:
        return false;
    }
  }

  bool container(const CborToken& head, size_t depth) {
    const bool is_map = head.type == CborToken::kMap || head.type == CborToken::kOpenMap;
    const bool is_open = head.type == CborToken::kOpenArray || head.type == CborToken::kOpenMap;
    out_ += is_map ? '{' : '[';
    for (uint64_t i = 0; is_open || i < head.number; ++i) {
      CborToken token = next();
      if (is_open && token.type == CborToken::kBreak) break;
      if (i > 0) out_ += ',';
      if (is_map) {
        if (token.type != CborToken::kString || !value(token, depth)) return false;
        out_ += ':';
        token = next();
      }
      if (!value(token, depth)) return false;
    }
    out_ += is_map ? '}' : ']';
    return true;
  }

  // The exact value: Redis picks a narrow width by itself wherever that loses nothing.
  bool real(uint64_t bits, FloatWidth width) {
    const double number = float_of_bits(bits, width);
    if (std::isfinite(number)) append_double(out_, number);
    return std::isfinite(number);
  }

  bool typed_array(uint64_t tag) {
    const TypedArray* type = std::ranges::find(kTypedArrays, tag, &TypedArray::tag);
    if (type == std::end(kTypedArrays)) return false;
    const CborToken token = next();
    const size_t size = type->element_bytes, unused_bits = 64 - 8 * size;
    if (token.type != CborToken::kBytes || token.bytes.size() % size != 0) return false;
    out_ += '[';
    for (size_t at = 0; at < token.bytes.size() && out_.size() <= kMaxTextBytes; at += size) {
      loop_.step();
      uint64_t bits = 0;
      for (size_t i = size; i-- > 0;) bits = bits << 8 | static_cast<uint8_t>(token.bytes[at + i]);
      if (at > 0) out_ += ',';
      if (type->width) {
        if (!real(bits, *type->width)) return false;
      } else if (type->is_signed) {
        out_ += std::to_string(static_cast<int64_t>(bits << unused_bits) >> unused_bits);
      } else {
        out_ += std::to_string(bits);
      }
    }
    out_ += ']';
    return true;
  }

  const cbor_callbacks callbacks_ = token_callbacks();
  const std::string_view cbor_;
  size_t at_ = 0, token_begin_ = 0;
  bool too_deep_ = false;
  std::string out_;
  base::LongLoop loop_;
};

}  // namespace

absl::StatusOr<std::string> text_of_cbor(std::string_view cbor) { return CborReader(cbor).read(); }

}  // namespace kvorum::json
