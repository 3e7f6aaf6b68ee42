#include "node/state/address_health.h"

#include "control/client_outage.h"

#include <algorithm>
#include <utility>

namespace clustd::node {

namespace {

constexpr Duration kSilenceBeforeSweep = std::chrono::seconds(3);
/// Time alone proves nothing, because this machine may have been stalled.
constexpr int kUnansweredSweepsMin = 10;

} // namespace

QString findDeadAddress(
    const QStringList &proven, const std::vector<AddressReport> &reports, const QString &previous)
{
    for (const QString &address : proven) {
        const auto isReported = [&](QStringList AddressReport::*list) {
            return std::ranges::any_of(reports,
                [&](const AddressReport &report) { return (report.*list).contains(address); });
        };
        const bool isSilent = isReported(&AddressReport::down)
            || (address == previous && isReported(&AddressReport::pending));
        if (isSilent && !isReported(&AddressReport::reached))
            return address;
    }
    return {};
}

void AddressHealth::setProbed(std::uint64_t term, const QStringList &addresses)
{
    if (std::exchange(m_term, term) != term)
        m_probed.clear();
    if (term == 0)
        return;
    std::map<QString, State> previous = std::exchange(m_probed, {});
    for (const QString &address : addresses)
        m_probed[address] = previous[address];
}

void AddressHealth::updateProven(const QStringList &reported, const QStringList &configured)
{
    m_proven.unite(QSet<QString>(reported.begin(), reported.end()));
    m_proven.intersect(QSet<QString>(configured.begin(), configured.end()));
}

void AddressHealth::recordAttempt(const QString &address, Instant now)
{
    if (const auto entry = m_probed.find(address); entry != m_probed.end())
        entry->second.silentSince = entry->second.silentSince.value_or(now);
}

void AddressHealth::recordSweep(const QString &address)
{
    if (const auto entry = m_probed.find(address); entry != m_probed.end())
        ++entry->second.unansweredSweeps;
}

void AddressHealth::recordAnswer(const QString &address)
{
    if (const auto entry = m_probed.find(address); entry != m_probed.end()) {
        entry->second = {.hasAnswered = true};
        m_proven.insert(address);
    }
}

bool AddressHealth::needsSweep(const QString &address, Instant now) const
{
    const auto entry = m_probed.find(address);
    return entry != m_probed.end()
        && now - entry->second.silentSince.value_or(now) >= kSilenceBeforeSweep;
}

AddressReport AddressHealth::report(Instant now) const
{
    AddressReport result{.term = m_term, .proven = m_proven.values()};
    result.proven.sort();
    for (const auto &[address, state] : m_probed) {
        if (state.unansweredSweeps >= kUnansweredSweepsMin
            && now - state.silentSince.value_or(now) >= control::kClientOutageDelay)
            result.down << address;
        else
            (state.hasAnswered ? result.reached : result.pending) << address;
    }
    return result;
}

} // namespace clustd::node
