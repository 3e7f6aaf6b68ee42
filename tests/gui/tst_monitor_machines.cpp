// Does the monitor tell the truth about an unready or dead machine, and does it fit on a laptop?

#include "common/theme.h"
#include "control/service_facts.h"
#include "gui/text_recorder.h"
#include "gui/timeline_fixture.h"
#include "tables/driver_card.h"
#include "tables/machine_pane.h"
#include "tables/machines_view.h"
#include "topology/machine_words.h"
#include "unit/control/sample_status.h"
#include "window/main_window.h"

#include <QApplication>
#include <QFile>
#include <QHeaderView>
#include <QLabel>
#include <QTableView>
#include <QTest>
#include <QTranslator>
#include <QXmlStreamReader>

using namespace clustd;
using namespace clustd::monitor;
using namespace clustd::tests;
using namespace Qt::Literals::StringLiterals;

namespace {

/// Reads a translation's source file, because only the monitor itself contains the compiled one.
class SourceTranslator : public QTranslator
{
public:
    explicit SourceTranslator(const QString &path)
    {
        QFile file(path);
        if (!file.open(QIODevice::ReadOnly))
            return;
        QString source;
        for (QXmlStreamReader xml(&file); !xml.atEnd(); xml.readNext()) {
            if (xml.isStartElement() && xml.name() == u"source")
                source = xml.readElementText();
            else if (xml.isStartElement() && xml.name() == u"translation")
                m_texts[source] = xml.readElementText(QXmlStreamReader::SkipChildElements);
        }
    }
    [[nodiscard]] bool isEmpty() const override { return m_texts.isEmpty(); }
    [[nodiscard]] QString translate(
        const char *, const char *source, const char *, int count) const override
    {
        return count < 0 ? m_texts.value(QString::fromUtf8(source)) : QString();
    }

private:
    QHash<QString, QString> m_texts;
};

} // namespace

class TestMonitorMachines : public QObject
{
    Q_OBJECT

    /// cm-2 is unready, and cm-3 is dead.
    static control::ClusterStatus troubled()
    {
        control::ClusterStatus status = control::sampleStatus();
        status.instances.clear();
        status.alarms = {control::AlarmRow::of(u"cannot-serve"_s, u"cm-2"_s,
            {u"cannot run the service: web: its preflight command fails"_s, u"read its log"_s,
                {u"web"_s}})};
        status.nodes[2].state = u"unreachable"_s;
        status.nodes[2].link = u"down"_s;
        status.nodes[2].downSince = u"2026-01-01T12:10:00.000Z"_s;
        return control::normalized(status);
    }

    static Cluster *show(MainWindow &window, const control::ClusterStatus &status)
    {
        Cluster *cluster = window.book().add({}, nobody());
        Q_EMIT cluster->connection()->statusArrived(status);
        window.resize(1366, 768);
        window.showTab(1);
        window.show();
        return cluster;
    }

    static QString cell(const MainWindow &window, int row, ClusterModel::Column column)
    {
        return window.machines()->table()->model()->index(row, column).data().toString();
    }

    static QString paneText(const MainWindow &window)
    {
        QStringList texts;
        const auto labels = window.findChild<MachinePane *>()->findChildren<QLabel *>();
        for (const QLabel *label : labels) {
            if (label->isVisible())
                texts += label->text();
        }
        return texts.join(u'\n').remove(QChar(0x200b));
    }

    static bool paints(const QTableView *table, const QString &text)
    {
        TextRecorder recorder(table->viewport()->size());
        table->viewport()->render(&recorder);
        return std::ranges::count(recorder.texts(), text, &PaintedText::text) > 0;
    }

private Q_SLOTS:
    void anUnreadyFollowerLooksUnready()
    {
        MainWindow window(nullptr);
        Cluster *cluster = show(window, troubled());
        cluster->select(u"cm-2"_s);
        QCOMPARE(cell(window, 0, ClusterModel::Health), u"healthy"_s);
        QCOMPARE(cell(window, 1, ClusterModel::Health), u"warning"_s);
        QCOMPARE(cell(window, 1, ClusterModel::Drivers), u"web: not ready"_s);
        QVERIFY(paneText(window).contains(u"follower, warning"));
        QVERIFY(paneText(window).contains(u"On cm-2, read its log."));
        QVERIFY(window.findChild<DriverCard *>()->accessibleName().endsWith(u"not ready"));
        const control::NodeRow &node = cluster->status()->nodes[1];
        QCOMPARE(iconOf(node, control::healthOf(node, cluster->diagnosis())), u"warning"_s);

        Q_EMIT cluster->connection()->statusArrived(control::sampleStatus());
        QCOMPARE(cell(window, 1, ClusterModel::Health), u"healthy"_s);
        QVERIFY(!paneText(window).contains(u"warning") && !paneText(window).contains(u"not ready"));
    }

    void aDeadMachineHasNoUptimeAndIsUnreachableOnce()
    {
        MainWindow window(nullptr);
        show(window, troubled())->select(u"cm-3"_s);
        QCOMPARE(cell(window, 2, ClusterModel::Uptime), u"–"_s);
        QVERIFY(cell(window, 1, ClusterModel::Uptime).contains(u"13"));
        QVERIFY(!paneText(window).contains(u", up "));
        QVERIFY(paneText(window).contains(u"\nunreachable since "));
        const QString spoken = MachineWords::spoken(pictureOf(troubled(), {}, {}).machines.at(2));
        QCOMPARE(spoken.count(u"unreachable"_s), 1);
    }

    void theLastDowntimeIncludesSuspensions()
    {
        JournalByHand journal = story();
        journal.tell(11'000, c, u"master-lost"_s, 2, {{u"node"_s, b}});
        journal.tell(12'000, b, u"service-suspended"_s, 2);
        journal.tell(20'000, b, u"service-resumed"_s, 2, {{u"ms"_s, 8000}});
        Cluster cluster(u"events.jsonl"_s, journal.entries());
        QCOMPARE(cluster.lastGapMs().value_or(0), 8000);
        cluster.setCursor(kJournalBegin + 10'000);
        QVERIFY(cluster.lastGapMs().value_or(8000) < 2000);
    }

    void theEventListTellsLongNamesApart()
    {
        const Fixture f(
            JournalByHand().begin(0, {u"web-fra1.example.org"_s, u"web-fra2.example.org"_s}));
        QVERIFY(paints(f.view.list(), u"fra2"_s));
    }

    void fitsOnALaptop_data()
    {
        QTest::addColumn<QString>("language");
        QTest::newRow("English") << QString();
        QTest::newRow("German") << u"de"_s;
        QTest::newRow("Chinese") << u"zh"_s;
    }
    void fitsOnALaptop()
    {
        QFETCH(QString, language);
        SourceTranslator translator(QFINDTESTDATA("../../resources/translations")
            + u"/clustd-monitor_%1.ts"_s.arg(language));
        QCOMPARE(translator.isEmpty(), language.isEmpty());
        QApplication::installTranslator(&translator);

        control::ClusterStatus status = troubled();
        status.virtualIps = {u"10.0.0.100"_s};
        status.set.voters.clear();
        for (control::NodeRow &node : status.nodes)
            node.id = u"web-fra%1.example.org"_s.arg(node.id.back());
        status.master = status.self = status.nodes[0].id;
        status.alarms[0].node = status.nodes[1].id;
        MainWindow window(nullptr);
        show(window, status);
        QVERIFY(QTest::qWaitForWindowExposed(&window));
        QCOMPARE(window.size(), QSize(1366, 768));
        const QTableView *table = window.machines()->table();
        QTRY_VERIFY(table->horizontalHeader()->length() <= table->viewport()->width());
        QVERIFY(table->viewport()->height() >= 3 * table->rowHeight(0));
        QVERIFY(paints(table, status.nodes[1].id));
        const QTableView *events = window.timeline()->list();
        QTRY_VERIFY(
            events->viewport()->height() >= 4 * events->verticalHeader()->defaultSectionSize());
    }
};

QTEST_MAIN(TestMonitorMachines)
#include "tst_monitor_machines.moc"
