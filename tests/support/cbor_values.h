#pragma once

#include "wire/cbor_bytes.h"
#include "wire/cbor_document.h"

/// Converts between QCborValue and bytes with the product's encoder and decoder.
namespace clustd::wire {

[[nodiscard]] inline QByteArray encodeDeterministic(const QCborValue &value)
{
    return CborBytes(value).bytes();
}

[[nodiscard]] inline std::optional<QCborValue> decodeStrict(const QByteArray &bytes)
{
    const auto document = CborDocument::read(bytes);
    return document ? std::optional(document->root().toCbor()) : std::nullopt;
}

} // namespace clustd::wire
