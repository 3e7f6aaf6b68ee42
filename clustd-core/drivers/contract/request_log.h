#pragma once

#include "util/instant.h"

#include <cstdint>
#include <map>

namespace clustd::drivers {

/// Identifies a request. A later request has a higher number.
using RequestId = std::uint64_t;

enum class RequestStatus { NotSent, Pending, Succeeded, Failed, Lost };

/// The latest request of each kind that a driver's rules have issued, and its result. A reply to
/// any other request is outdated. The class uses neither Qt nor a clock.
template <typename Kind> class RequestLog
{
public:
    struct Entry
    {
        RequestId id = 0;
        RequestStatus status = RequestStatus::NotSent;
        Instant firstSentAt{}; ///< A repetition of the request keeps this time.
        Instant sentAt{};
        Instant repliedAt{};

        [[nodiscard]] bool isSent() const { return status != RequestStatus::NotSent; }
        [[nodiscard]] bool isPending() const { return status == RequestStatus::Pending; }
        [[nodiscard]] bool hasSucceeded() const { return status == RequestStatus::Succeeded; }
        [[nodiscard]] bool hasFailed() const { return status == RequestStatus::Failed; }
        [[nodiscard]] bool isLost() const { return status == RequestStatus::Lost; }
        [[nodiscard]] bool needsSending() const { return !isSent() || isLost(); }
    };

    [[nodiscard]] Entry operator[](Kind kind) const
    {
        const auto found = m_entries.find(kind);
        return found == m_entries.end() ? Entry() : found->second;
    }

    RequestId add(Kind kind, Instant now)
    {
        Entry &entry = m_entries[kind];
        entry = {
            ++m_lastId, RequestStatus::Pending, entry.isSent() ? entry.firstSentAt : now, now, {}};
        return entry.id;
    }

    /// Does nothing if no request of this kind was sent.
    void setStatus(Kind kind, RequestStatus status, Instant now)
    {
        if (const auto found = m_entries.find(kind); found != m_entries.end()) {
            found->second.status = status;
            found->second.repliedAt = now;
        }
    }

    void forget(Kind kind) { m_entries.erase(kind); }
    void clear() { m_entries.clear(); }

private:
    std::map<Kind, Entry> m_entries;
    RequestId m_lastId = 0;
};

} // namespace clustd::drivers
