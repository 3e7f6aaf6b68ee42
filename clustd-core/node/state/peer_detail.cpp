#include "node/state/peer_detail.h"

#include "control/maintenance_reasons.h"
#include "control/row_codec.h"

#include <QCborArray>
#include <QCryptographicHash>

#include <algorithm>
#include <limits>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr qint64 kSpanMaxMs = 400LL * 24 * 3600 * 1000;
constexpr qsizetype kWordsMax = 1000; ///< Of a name or a reason that is passed on

/// What is left of a span that ends at a wall-clock time; null for one without an end.
QCborValue leftMs(const QDateTime &until, const QDateTime &now)
{
    return until.isValid() ? QCborValue(std::max<qint64>(0, now.msecsTo(until)))
                           : QCborValue(nullptr);
}

/// Invalid where there is none.
QDateTime endOf(const QCborMap &order, const QDateTime &now)
{
    if (!order[u"left_ms"_s].isInteger())
        return {};
    // Bounded, since adding a huge span to a time overflows.
    return now.addMSecs(std::clamp<qint64>(order[u"left_ms"_s].toInteger(), 0, kSpanMaxMs));
}

std::uint64_t toUnsigned(const QCborValue &value)
{
    return std::uint64_t(std::max<qint64>(0, value.toInteger()));
}

} // namespace

QCborMap toCbor(const PeerDetail &detail, const QDateTime &now)
{
    QCborMap map = control::cborOf(detail);
    QCborArray links;
    // Each machine reads each link of the cluster, so these rows avoid the general codec.
    for (const control::LinkRow &row : detail.links)
        links.append(QCborMap{{"state"_L1, row.state}, {"rtt_us"_L1, qint64(row.rttUs)},
            {"loss_ppm"_L1, qint64(row.lossPpm)}, {"id"_L1, row.to}});
    map[u"links"_s] = links;
    map[u"access_hash"_s] = detail.accessHash;
    map[u"pause"_s]
        = QCborMap{{u"on"_s, detail.pause.on}, {u"left_ms"_s, leftMs(detail.pause.until, now)},
            {u"term"_s, qint64(detail.pause.term.value())}, {u"n"_s, qint64(detail.pause.n)}};
    if (detail.pause.on) {
        QCborMap pause = map[u"pause"_s].toMap();
        pause[u"by"_s] = detail.pause.by;
        pause[u"reason"_s] = detail.pause.reason;
        map[u"pause"_s] = pause;
    }
    if (detail.isInMaintenance)
        map[u"maintenance_order"_s]
            = QCborMap{{u"by"_s, detail.maintenance.by}, {u"reason"_s, detail.maintenance.reason},
                {u"left_ms"_s, leftMs(detail.maintenance.until, now)},
                {u"kind"_s, nameOfValue(detail.maintenance.kind)}};
    if (detail.notify != notify::Readiness::None)
        map[u"notify"_s] = notify::toText(detail.notify);
    // A span, since two wall clocks need not agree.
    if (detail.masterSince.isValid())
        map[u"master_for_ms"_s] = std::max<qint64>(0, detail.masterSince.msecsTo(now));
    return map;
}

PeerDetail detailFromCbor(const QCborMap &map, const QString &sender, const QDateTime &now)
{
    auto detail = control::fromCbor<PeerDetail>(map);
    for (const QCborValue row : map[u"links"_s].toArray())
        detail.links.push_back({sender, row["id"_L1].toString(), row["state"_L1].toString(),
            row["rtt_us"_L1].toInteger(), row["loss_ppm"_L1].toInteger()});
    const QCborValue hash = map[u"access_hash"_s];
    // JSON, as etcd holds it, knows no bytes.
    detail.accessHash = hash.isString()
        ? QByteArray::fromBase64(hash.toString().toLatin1(), QByteArray::Base64UrlEncoding)
        : hash.toByteArray();
    const QCborMap pause = map[u"pause"_s].toMap();
    detail.pause.on = pause[u"on"_s].toBool();
    detail.pause.until = endOf(pause, now);
    detail.pause.by = pause[u"by"_s].toString().left(kWordsMax);
    detail.pause.reason = pause[u"reason"_s].toString().left(kWordsMax);
    const QCborMap order = map[u"maintenance_order"_s].toMap();
    detail.maintenance = {detail.isInMaintenance, endOf(order, now),
        order[u"reason"_s].toString().left(kWordsMax), order[u"by"_s].toString().left(kWordsMax)};
    detail.maintenance.kind = valueNamed<election::MaintenanceKind>(order[u"kind"_s].toString())
                                  .value_or(control::kindOfReason(detail.maintenance.reason));
    detail.pause.term = Term{toUnsigned(pause[u"term"_s])};
    detail.pause.n = toUnsigned(pause[u"n"_s]);
    detail.notify = notify::readinessOf(map[u"notify"_s].toString());
    if (const QCborValue span = map[u"master_for_ms"_s]; span.isInteger())
        detail.masterSince = now.addMSecs(-std::clamp<qint64>(span.toInteger(), 0, kSpanMaxMs));
    return detail;
}

QByteArray accessHash(const QStringList &revoked)
{
    QByteArrayList names;
    for (const QString &entry : revoked)
        names.append(entry.toUtf8() + '\n');
    std::sort(names.begin(), names.end());
    return QCryptographicHash::hash(names.join(), QCryptographicHash::Sha256).first(8);
}

} // namespace clustd::node
