#pragma once

#include "wire/cbor_document.h"
#include "wire/messages.h"

#include <cstdint>
#include <optional>
#include <string_view>

namespace clustd::wire {

/// Takes fields out of a map; after the first that is missing or of another type, isOk() is false
/// and values mean nothing.
class FieldReader
{
public:
    static constexpr std::size_t kTextMax = 4096; ///< In bytes.

    explicit FieldReader(const CborItem &map)
        : m_map(map)
    {
    }
    [[nodiscard]] bool isOk() const { return m_isOk; }
    [[nodiscard]] bool has(std::string_view key) const { return bool(m_map.find(key)); }

    std::uint64_t u(std::string_view key) { return asU(m_map.find(key)); }
    std::int64_t i(std::string_view key);
    bool b(std::string_view key);
    std::string_view t(std::string_view key) { return asText(m_map.find(key)); }
    QString string(std::string_view key) { return asString(m_map.find(key)); }
    QCborMap map(std::string_view key);
    QByteArray bytes(std::string_view key);

    std::uint64_t asU(const CborItem &item);
    std::string_view asText(const CborItem &item);
    QString asString(const CborItem &item);
    NodeId asId(std::string_view text);
    std::optional<NodeId> id(std::string_view key);
    Term term() { return Term{u("term")}; }
    Term upTo(const CborItem &item) { return item.isNull() ? election::kForEver : Term{asU(item)}; }
    Term upTo(std::string_view key) { return upTo(present(key)); }

    std::optional<election::ReleasedIncarnation> released();
    std::optional<election::Nomination> nomination();
    election::WantedMembers wanted();
    /// S6; releases before it write neither key.
    election::Identity identity(const CborItem &set);
    bool flag(std::string_view key) { return has(key) && b(key); }
    /// J1, J5. Earlier releases write none of these keys.
    election::SetPolicy policy(const CborItem &set);
    std::optional<std::uint64_t> generation();
    std::optional<election::Membership> membership();
    election::SharedVoterSet set();
    std::optional<election::DataPosition> data(std::string_view key = "data");
    /// T3; 0: left out by a machine of an earlier release.
    Duration promise() { return has("promise_us") ? micros("promise_us") : Duration::zero(); }
    std::optional<election::Pace> pace();
    /// Left out by machines of an earlier release.
    std::optional<election::MandateEnd> mandateEnd();
    std::optional<election::Refusal> why();
    Duration micros(std::string_view key);
    bool check(bool condition);

private:
    struct DecodedMembers;

    election::WantedMembers members(const CborItem &item, DecodedMembers &last);
    CborItem present(std::string_view key);

    const CborItem m_map;
    bool m_isOk = true;
};

} // namespace clustd::wire
