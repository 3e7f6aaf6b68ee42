// Do the metrics say what happened, in a form that Prometheus takes, and as docs/HTTP.md has them?

#include "http/metrics.h"
#include "support/http_tools.h"
#include "unit/control/sample_status.h"
#include "util/event_kind.h"

#include <QFile>
#include <QRegularExpression>
#include <QTest>

#include <map>
#include <set>

using namespace clustd;
using namespace clustd::http;
using namespace std::chrono_literals;
using namespace Qt::Literals::StringLiterals;
using control::EventEntry;
using test::said;

namespace {

const QString kSource = QStringLiteral(CLUSTD_SOURCE_DIR);

/// Tells @p tally what happens on cm-1.
class Story
{
public:
    explicit Story(Tally &tally)
        : m_tally(tally)
    {
    }
    Story &event(EventKind kind, QCborMap detail = {})
    {
        const EventName name = nameOf(kind);
        if (*name.reason != '\0')
            detail[u"reason"_s] = QString::fromLatin1(name.reason);
        m_tally.count({1, {}, 0, u"cm-1"_s, 1, QString::fromLatin1(name.name), detail});
        return *this;
    }

private:
    Tally &m_tally;
};

control::ClusterStatus status()
{
    control::ClusterStatus status = control::sampleStatus();
    status.clusterId = u"0123456789ab"_s;
    status.alarms = {{u"slow-disk"_s, u"cm-1"_s, {}}, {u"slow-disk"_s, u"cm-2"_s, {}}};
    for (control::NodeRow &node : status.nodes) {
        if (node.id == status.self)
            node.drivers.push_back({u"db"_s, u"postgresql"_s, u"started"_s, true, {}, {}, 1 << 20,
                {}, control::CopyRow{1 << 30, 4LL << 30}});
    }
    return status;
}

std::vector<control::LinkRow> links()
{
    return {{u"cm-1"_s, u"cm-2"_s, u"up"_s, 350, 0}, {u"cm-1"_s, u"cm-3"_s, u"down"_s, 0, 0},
        {u"cm-2"_s, u"cm-3"_s, u"up"_s, 700, 0}};
}

/// Everything that there can be.
QString all()
{
    Tally tally(u"web"_s);
    Story(tally).event(EventKind::DriverStarted,
        {{u"driver"_s, u"web"_s}, {u"action"_s, u"start"_s}, {u"duration_ms"_s, 20}});
    tally.countRefused(u"unknown-key"_s, 3);
    return QString::fromStdString(
        metricsText(status(), links(), tally, {{u"cm-2"_s}, {u"cm-3"_s}, false}));
}

/// `name{labels}` -> value, without the labels that all have.
std::map<QString, double> series(const Tally &tally)
{
    std::map<QString, double> found;
    QString text = QString::fromStdString(metricsText(status(), links(), tally));
    text.remove(u"cluster=\"web\""_s).remove(u",group=\"main\""_s);
    for (const QString &line : text.split(u'\n', Qt::SkipEmptyParts)) {
        if (!line.startsWith(u'#'))
            found[line.section(u' ', 0, 0).replace(u"{,"_s, u"{"_s).remove(u"{}"_s)]
                = line.section(u' ', 1).toDouble();
    }
    return found;
}

QString contentsOf(const QString &file)
{
    QFile source(kSource + u'/' + file);
    return source.open(QIODevice::ReadOnly) ? QString::fromUtf8(source.readAll()) : QString();
}

} // namespace

class TestMetrics : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void thePresentStateIsShown()
    {
        const Tally tally(u"web"_s);
        auto now = series(tally);
        QCOMPARE(now[u"clustd_up"_s], 1);
        QCOMPARE(now[u"clustd_active"_s], 1);
        QCOMPARE(now[u"clustd_verdict{verdict=\"DEGRADED\"}"_s], 1);
        QCOMPARE(now[u"clustd_problem_rank{code=\"slow-disk\",severity=\"warning\"}"_s], 1);
        QCOMPARE(now[u"clustd_cluster_info{cluster_id=\"0123456789ab\"}"_s], 1);
        QCOMPARE(now[u"clustd_term"_s], 7);
        QCOMPARE(now[u"clustd_lease_remaining_seconds"_s], 1.21);
        QCOMPARE(now[u"clustd_quorum_margin"_s], 1);
        QCOMPARE(now[u"clustd_voters_reachable"_s], 3);
        QCOMPARE(now[u"clustd_alarms{code=\"slow-disk\"}"_s], 2);
        QCOMPARE(now[u"clustd_link_up{peer=\"cm-2\"}"_s], 1);
        QCOMPARE(now[u"clustd_link_up{peer=\"cm-3\"}"_s], 0);
        QCOMPARE(now[u"clustd_link_rtt_seconds{peer=\"cm-2\"}"_s], 0.00035);
        QVERIFY(!now.contains(u"clustd_link_rtt_seconds{peer=\"cm-3\"}"_s));
        QCOMPARE(now[u"clustd_build_info{version=\"0.1.0\"}"_s], 1);
        QCOMPARE(now[u"clustd_failovers_total{cause=\"died\"}"_s], 0);
    }

    void aFailoverCountsWhereTheServiceGoes_data()
    {
        QTest::addColumn<QString>("said");
        QTest::addColumn<QString>("cause");
        QTest::newRow("silent") << u"silent"_s << u"silent"_s;
        QTest::newRow("its daemon died") << u"died"_s << u"died"_s;
        QTest::newRow("it handed over") << u"switchover"_s << u"released"_s;
        QTest::newRow("its lease ended") << u"fenced"_s << u"fenced"_s;
    }

    void aFailoverCountsWhereTheServiceGoes()
    {
        QFETCH(QString, said);
        QFETCH(QString, cause);
        Tally tally(u"web"_s);
        // The first master of all follows nobody.
        Story(tally)
            .event(EventKind::Promoting)
            .event(EventKind::Active)
            .event(EventKind::Promoting)
            .event(EventKind::Active,
                {{u"from"_s, u"cm-2"_s}, {u"cause"_s, said}, {u"gap_us"_s, 2'000'000}});
        auto now = series(tally);
        for (const QString &one : {u"silent"_s, u"died"_s, u"released"_s, u"fenced"_s})
            QCOMPARE(now[u"clustd_failovers_total{cause=\"%1\"}"_s.arg(one)], one == cause ? 1 : 0);
        QCOMPARE(now[u"clustd_elections_total{result=\"won\"}"_s], 2);
        QCOMPARE(now[u"clustd_failover_gap_seconds_count"_s], 1);
        QCOMPARE(now[u"clustd_failover_gap_seconds_sum"_s], 2);
    }

    void eventsAreCounted()
    {
        Tally tally(u"web"_s);
        Story(tally)
            .event(EventKind::CandidacyLost)
            .event(EventKind::Stalled, {{u"ms"_s, 700}})
            .event(EventKind::DriverFailed,
                {{u"driver"_s, u"web"_s}, {u"action"_s, u"check"_s}, {u"duration_ms"_s, 5000}})
            .event(EventKind::DriverFailed, {{u"driver"_s, u"web"_s}, {u"action"_s, u"check"_s}});
        tally.countRefused(u"unknown-key"_s, 2);
        tally.countRefused(u"unknown-key"_s, 1);
        auto now = series(tally);
        QCOMPARE(now[u"clustd_elections_total{result=\"lost\"}"_s], 1);
        QCOMPARE(now[u"clustd_handshakes_refused_total{reason=\"unknown-key\"}"_s], 3);
        QCOMPARE(now[u"clustd_loop_stall_seconds_sum"_s], 0.7);
        QCOMPARE(now[u"clustd_driver_action_duration_seconds_sum"
                     "{action=\"check\",driver=\"web\",result=\"failed\"}"_s],
            5);
    }

    void prometheusFindsNothingToSay()
    {
        const auto checked = said(u"promtool"_s, {u"check"_s, u"metrics"_s}, all().toUtf8());
        if (!checked)
            QSKIP("promtool is not installed (Debian: prometheus)");
        QCOMPARE(*checked, QByteArray());
    }

    void theAlertRulesDoWhatTheySay()
    {
        const QString rules = kSource + u"/resources/prometheus/clustd-alerts.yml"_s;
        const auto checked = said(u"promtool"_s, {u"check"_s, u"rules"_s, rules});
        if (!checked)
            QSKIP("promtool is not installed (Debian: prometheus)");
        QVERIFY2(checked->contains("SUCCESS"), *checked);
        const auto tested = said(u"promtool"_s,
            {u"test"_s, u"rules"_s, kSource + u"/tests/unit/http/clustd-alerts-test.yml"_s});
        QVERIFY2(tested->contains("SUCCESS"), *tested);
    }

    void theTableOfTheDocsIsThis()
    {
        static const QRegularExpression kHelp(u"^# HELP (\\w+) (.*)$"_s);
        static const QRegularExpression kType(u"^# TYPE (\\w+) (\\w+)$"_s);
        static const QRegularExpression kLabel(u"[{,](\\w+)="_s);
        struct Metric
        {
            QString help;
            QString type;
            std::set<QString> labels;
        };
        std::map<QString, Metric> metrics;
        QString last;
        for (const QString &line : all().split(u'\n')) {
            if (const auto help = kHelp.match(line); help.hasMatch())
                metrics[last = help.captured(1)].help = help.captured(2);
            else if (const auto type = kType.match(line); type.hasMatch())
                metrics[last].type = type.captured(2);
            for (auto it = kLabel.globalMatch(line); !line.startsWith(u'#') && it.hasNext();)
                metrics[last].labels.insert(it.next().captured(1));
        }
        QStringList wanted;
        for (auto &[name, metric] : metrics) {
            QCOMPARE(metric.labels.erase(u"cluster"_s), size_t(1));
            metric.labels.erase(u"le"_s);
            QStringList labels;
            for (const QString &label : metric.labels)
                labels << u'`' + label + u'`';
            wanted << u"| `%1` | %2 | %3 | %4 |"_s.arg(
                name, metric.type, labels.join(u", "_s), metric.help);
        }
        QStringList documented;
        for (const QString &line : contentsOf(u"docs/HTTP.md"_s).split(u'\n')) {
            if (line.startsWith(u"| `clustd_"))
                documented << line;
        }
        QVERIFY2(documented == wanted, qPrintable(u"it should be\n"_s + wanted.join(u'\n')));
    }

    void rulesAndDashboardKnowTheMetrics()
    {
        static const QRegularExpression kName(u"\\bclustd_\\w+"_s);
        const QString known = all();
        for (const QString &file : {u"resources/prometheus/clustd-alerts.yml"_s,
                 u"resources/prometheus/clustd-dashboard.json"_s}) {
            const QString text = contentsOf(file);
            QVERIFY2(!text.isEmpty(), qPrintable(file));
            for (auto it = kName.globalMatch(text); it.hasNext();) {
                const QString name = it.next().captured();
                QVERIFY2(known.contains(u'\n' + name), qPrintable(file + u" names "_s + name));
            }
        }
    }
};

QTEST_GUILESS_MAIN(TestMetrics)
#include "tst_metrics.moc"
