#pragma once

#include "control/row_fields.h"
#include "util/instant.h"

#include <QSet>
#include <QStringList>

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace clustd::node {

/// What one machine knows about the virtual IPs. An address that it probes is in exactly one of
/// `reached`, `pending` and `down`.
struct AddressReport
{
    std::uint64_t term = 0; ///< The term of the probed master; 0 if the machine probes none.
    QStringList reached = {}; ///< These have answered in this term, and are not down.
    QStringList pending = {}; ///< These have not answered in this term, but are not down yet.
    QStringList down = {}; ///< These have failed every probe for control::kClientOutageDelay.
    QStringList proven = {}; ///< These have answered some machine, under any master.

    [[nodiscard]] static constexpr auto fields()
    {
        using control::Field;
        using control::Shown;
        return fieldList(Field("term", &AddressReport::term),
            Field("reached", &AddressReport::reached, Shown::IfSet),
            Field("pending", &AddressReport::pending, Shown::IfSet),
            Field("down", &AddressReport::down, Shown::IfSet),
            Field("proven", &AddressReport::proven, Shown::IfSet));
    }
    friend bool operator==(const AddressReport &, const AddressReport &) = default;
};

/// Returns a virtual IP whose silence is an outage, or an empty string.
/// @param proven the master's addresses that have answered before
/// @param reports the probers' reports about the current term
/// @param previous the previous result. A prober's restart does not end that outage.
[[nodiscard]] QString findDeadAddress(
    const QStringList &proven, const std::vector<AddressReport> &reports, const QString &previous);

/// Tracks for how long each virtual IP has been silent on all ports. This class has no sockets and
/// no timers; AddressProbe supplies both.
class AddressHealth
{
public:
    /// Sets the addresses that this machine probes. Another @p term discards all measurements,
    /// because the addresses have moved. With term 0, nothing is measured.
    void setProbed(std::uint64_t term, const QStringList &addresses);
    /// Adds the addresses that peers report as proven, and forgets all but the @p configured ones.
    void updateProven(const QStringList &reported, const QStringList &configured);

    void recordAttempt(const QString &address, Instant now);
    /// Records an attempt on all known ports of @p address.
    void recordSweep(const QString &address);
    void recordAnswer(const QString &address);

    /// Whether @p address has been silent for so long that the service's ports should be tried.
    [[nodiscard]] bool needsSweep(const QString &address, Instant now) const;
    [[nodiscard]] AddressReport report(Instant now) const;

private:
    struct State
    {
        std::optional<Instant> silentSince = {};
        int unansweredSweeps = 0;
        bool hasAnswered = false;
    };

    std::uint64_t m_term = 0;
    std::map<QString, State> m_probed;
    QSet<QString> m_proven;
};

} // namespace clustd::node
