#include "window/header_words.h"

#include "common/headline.h"
#include "common/order_words.h"
#include "common/service_words.h"
#include "model/short_names.h"
#include "util/words.h"
#include "window/header_view.h"

#include <algorithm>

namespace clustd::monitor {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Escapes untrusted text for a label that renders rich text.
QString escapeForRichText(const QString &text)
{
    return printable(text).toHtmlEscaped();
}

/// A reason can be as long as a paragraph, which would push the views out of the window.
QString briefOrderWords(const control::OrderRow &order, qint64 nowMs)
{
    constexpr qsizetype kOrderMax = 240;
    return wrappable(shortened(orderWords(order, nowMs), kOrderMax));
}

} // namespace

bool isLiveStatusStale(const Cluster &cluster)
{
    return cluster.isStale() && !cluster.cursor() && cluster.connection()->heardMs() != 0;
}

QString inTone(const QString &html, Tone tone, const QPalette &palette, bool isBold)
{
    const QString span
        = u"<span style=\"color:%1\">%2</span>"_s.arg(toneColor(tone, palette).name(), html);
    return isBold ? u"<b>%1</b>"_s.arg(span) : span;
}

QStringList headlineParts(const Cluster &cluster, const QPalette &colors)
{
    const control::ClusterStatus &status = *cluster.status();
    const qint64 now = cluster.cursor().value_or(QDateTime::currentMSecsSinceEpoch());
    const Headline headline = isLiveStatusStale(cluster)
        ? Headline::ofOld(status, now - cluster.connection()->heardMs())
        : Headline::of(status, cluster.diagnosis());
    const auto muted = [&colors](const QString &text) {
        return inTone(text.toHtmlEscaped(), Tone::Muted, colors);
    };
    QStringList parts{inTone(headline.news.toHtmlEscaped(), headline.tone, colors, true)};
    if (!headline.more.isEmpty())
        parts << headline.more.toHtmlEscaped();
    if (const QDateTime since = QDateTime::fromString(headline.since, Qt::ISODateWithMs);
        since.isValid()) {
        const QString span
            = spanWords(std::max<qint64>(0, now - since.toMSecsSinceEpoch()) / 1000 * 1000);
        parts[headline.isOfMore ? 1 : 0] += muted(u' ' + HeaderView::tr("for %1").arg(span));
    }
    return parts << muted(HeaderView::tr("term %1").arg(status.term));
}

QStringList sublineParts(const Cluster &cluster, const QPalette &colors)
{
    if (isLiveStatusStale(cluster))
        return {inTone(HeaderView::tr("asking the other machines …"), Tone::Muted, colors)};
    const control::ClusterStatus &status = *cluster.status();
    const qint64 now = cluster.cursor().value_or(QDateTime::currentMSecsSinceEpoch());
    QStringList parts;
    const control::Quorum &quorum = status.quorum;
    if (status.election != u"naive") {
        const QString counts = status.election == u"etcd"
            ? (control::hasQuorum(status) ? HeaderView::tr("etcd answers")
                                          : HeaderView::tr("etcd does not answer"))
            : quorum.voters == 1 ? HeaderView::tr("1 voter")
                                 : HeaderView::tr("%1 voters, %2 reachable, %3 needed")
                                       .arg(quorum.voters)
                                       .arg(quorum.reachable)
                                       .arg(quorum.needed);
        Margin margin = Margin::of(status, cluster.diagnosis().verdict);
        if (!margin.text.isEmpty() && status.canLose > 0 && !cluster.isRedundancyKnown())
            margin = {Tone::Muted, HeaderView::tr("redundancy was not recorded")};
        parts << (margin.text.isEmpty()
                ? counts
                : counts + u": "_s + inTone(margin.text, margin.tone, colors, true));
    }
    if (const QString details = status.pause ? briefOrderWords(*status.pause, now) : QString();
        !details.isEmpty())
        parts.prepend(inTone(
            HeaderView::tr("paused %1").arg(details.toHtmlEscaped()), Tone::Warning, colors));
    // The details of many machines would fill the window. Each machine's pane has them too.
    const bool hasRoom
        = std::ranges::count(status.nodes, true, &control::NodeRow::maintenance) <= 2;
    QStringList maintained;
    for (const control::NodeRow &node : status.nodes) {
        if (!node.maintenance)
            continue;
        const QString details = hasRoom && node.maintenanceOrder
            ? briefOrderWords(*node.maintenanceOrder, now)
            : QString();
        maintained << escapeForRichText(
            details.isEmpty() ? node.id : u"%1 (%2)"_s.arg(node.id, details));
    }
    if (!maintained.isEmpty())
        parts << HeaderView::tr("in maintenance: %1").arg(maintained.join(u", "_s));
    if (status.election == u"naive")
        parts << inTone(electionWord(status.election), Tone::Warning, colors, true);
    if (cluster.lastGapMs())
        parts << HeaderView::tr("last downtime %1").arg(spanWords(*cluster.lastGapMs()));
    if (status.failoverWithinMs > 0)
        parts << HeaderView::tr("failover within %1").arg(spanWords(status.failoverWithinMs));
    if (!status.election.isEmpty() && status.election != u"naive")
        parts << electionWord(status.election);
    for (QString &part : parts)
        part = withShortNames(part, status);
    return parts;
}

QString serviceLine(const Cluster &cluster, const QPalette &colors)
{
    const control::ClusterStatus &status = *cluster.status();
    constexpr qsizetype kPartsMax = 9;
    QStringList parts{ServiceWords::addresses(status).toHtmlEscaped(),
        ServiceWords::replication(status).toHtmlEscaped()};
    parts.removeAll(QString());
    const auto machineTone = [&cluster](const control::NodeRow &node) {
        return toneOf(node, control::healthOf(node, cluster.diagnosis()));
    };
    std::vector<control::NodeRow> nodes = status.nodes;
    std::ranges::sort(
        nodes, [](const auto &a, const auto &b) { return isBefore(a.name(), b.name()); });
    // If the line is too long, it omits healthy followers first.
    std::stable_partition(nodes.begin(), nodes.end(),
        [&](const auto &node) { return machineTone(node) != Tone::Good; });
    for (const control::NodeRow &node : nodes) {
        const QString words = ServiceWords::machine(node);
        if (words.isEmpty())
            continue;
        // The line may only wrap between two machines.
        const QString html = u"<nobr><b>%1</b> %2</nobr>"_s.arg(
            escapeForRichText(node.name()), words.toHtmlEscaped());
        parts << (node.lagging || !node.healthy ? inTone(html, machineTone(node), colors) : html);
    }
    if (parts.size() > kPartsMax) {
        parts.resize(kPartsMax);
        parts << u"…"_s;
    }
    return withShortNames(parts.join(u" · "_s), status);
}

} // namespace clustd::monitor
