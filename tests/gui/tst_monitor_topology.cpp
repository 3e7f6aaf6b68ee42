// Can the topology be read with three machines and with thirty, in a small window and in a large
// one: no tiny words, nothing written over anything else, and what matters is there?

#include "gui/text_recorder.h"
#include "model/short_names.h"
#include "topology/topology_view.h"

#include <QRegularExpression>
#include <QSignalSpy>
#include <QTest>
#include <QWheelEvent>

using namespace clustd;
using namespace clustd::monitor;
using namespace Qt::Literals::StringLiterals;
using control::ClusterStatus;
using control::LinkRow;
using control::NodeRow;
using tests::PaintedText;

namespace {

/// What a window of 1366x768 or 2560x1440 leaves for the topology.
constexpr QSize kSmall(846, 330);
constexpr QSize kLarge(2040, 860);

NodeRow node(const QString &id)
{
    NodeRow row;
    row.id = id;
    row.uri = u"ws://10.0.0.1:3001"_s;
    row.role = u"voter"_s;
    row.state = u"follower"_s;
    row.version = u"0.1.0"_s;
    row.healthy = true;
    return row;
}

/// One of the machines is master, one unreachable, one unhealthy, one barred, one a witness.
ClusterStatus clusterOf(const QStringList &names, int master)
{
    ClusterStatus status;
    status.cluster = u"grid"_s;
    status.self = names.back();
    status.master = names.at(master);
    status.active = true;
    for (const QString &name : names)
        status.nodes.push_back(node(name));
    NodeRow &first = status.nodes[static_cast<std::size_t>(master)];
    first.state = u"active"_s;
    for (const QString &driver : {u"address"_s, u"postgres"_s})
        first.drivers.push_back({driver, u"exec"_s, u"started"_s, true, {}, {}});
    const auto other = [&status, master](int step) -> NodeRow & {
        return status.nodes[static_cast<std::size_t>(master + step) % status.nodes.size()];
    };
    other(1).state = u"unreachable"_s;
    other(1).detail = u"lost: the remote host closed the connection"_s;
    if (names.size() > 4) {
        other(2).healthy = false;
        other(3).state = u"maintenance"_s;
        other(3).maintenance = true;
        other(4).role = u"witness"_s;
    }
    return status;
}

std::vector<LinkRow> linksOf(const ClusterStatus &status)
{
    std::vector<LinkRow> links;
    for (const NodeRow &from : status.nodes) {
        for (const NodeRow &to : status.nodes) {
            const bool isUp = from.state != u"unreachable" && to.state != u"unreachable";
            if (from.id != to.id)
                links.push_back({from.id, to.id, isUp ? u"up"_s : u"down"_s, isUp ? 312 : 0, 0});
        }
    }
    return links;
}

struct Shown
{
    explicit Shown(const ClusterStatus &status, const QSize &size)
        : cluster(u"grid"_s, nobody())
    {
        view.resize(size);
        view.setCluster(&cluster);
        view.show();
        tell(status);
        const qint64 lease = 1200;
        Q_EMIT cluster.connection()->leaseArrived(status.master.value_or(QString()), lease, lease);
    }
    static ClusterConnection::Setup nobody()
    {
        ClusterConnection::Setup setup;
        setup.uris.emplace_back(u"ws://127.0.0.1:1"_s);
        return setup;
    }
    void tell(const ClusterStatus &status)
    {
        Q_EMIT cluster.connection()->statusArrived(status);
        Q_EMIT cluster.connection()->linksArrived(linksOf(status));
    }
    /// All that is written now.
    [[nodiscard]] std::vector<PaintedText> texts()
    {
        tests::TextRecorder recorder(view.viewport()->size());
        QPainter painter(&recorder);
        view.render(&painter, view.viewport()->rect(), view.viewport()->rect());
        painter.end();
        return recorder.texts();
    }
    [[nodiscard]] QRectF onScreen(const QRectF &scene) const
    {
        return view.viewportTransform().mapRect(scene);
    }

    Cluster cluster;
    TopologyView view;
};

QStringList numbered(const QString &pattern, int count)
{
    QStringList names;
    for (int i = 1; i <= count; ++i)
        names << pattern.arg(i, 2, 10, QChar(u'0'));
    return names;
}

/// Whether @p text is @p word, or as much of it as tells it from others.
bool isFor(const QString &text, const QString &word)
{
    const QStringList parts = text.split(u'…');
    return text == word
        || (parts.size() == 2 && text.size() > 4 && word.startsWith(parts[0])
            && word.endsWith(parts[1]));
}

QString told(const QRectF &rect)
{
    return u"(%1, %2 %3x%4)"_s.arg(rect.x()).arg(rect.y()).arg(rect.width()).arg(rect.height());
}

} // namespace

class TestMonitorTopology : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void init()
    {
        QTest::failOnWarning(
            QRegularExpression(u"^(?!This plugin does not support propagateSizeHints)"_s));
    }

    // ---- Names

    void longNamesLoseWhatAllShare_data()
    {
        QTest::addColumn<QStringList>("names");
        QTest::addColumn<QStringList>("wanted");
        QTest::newRow("short ones stay")
            << QStringList{u"cm-1"_s, u"cm-2"_s} << QStringList{u"cm-1"_s, u"cm-2"_s};
        QTest::newRow("one beginning")
            << QStringList{u"db-frankfurt-rack12-node07"_s, u"db-frankfurt-rack12-node08"_s}
            << QStringList{u"node07"_s, u"node08"_s};
        QTest::newRow("a part of the beginning")
            << QStringList{u"db-frankfurt-rack12-node07"_s, u"db-frankfurt-rack13-node07"_s,
                   u"db-frankfurt-rack13-node08"_s}
            << QStringList{u"rack12-node07"_s, u"rack13-node07"_s, u"rack13-node08"_s};
        QTest::newRow("a domain") << QStringList{u"anna.example.com"_s, u"berta.example.com"_s}
                                  << QStringList{u"anna"_s, u"berta"_s};
        QTest::newRow("a number alone is no name") << QStringList{u"db-frankfurt-rack-7"_s,
            u"db-frankfurt-rack-8"_s} << QStringList{u"rack-7"_s, u"rack-8"_s};
        QTest::newRow("not within a word") << QStringList{u"frankfurt-main"_s,
            u"frankreich-mitte"_s} << QStringList{u"frankfurt-main"_s, u"frankreich-mitte"_s};
        QTest::newRow("one is the beginning of another") << QStringList{u"database-server"_s,
            u"database-server-b"_s} << QStringList{u"server"_s, u"server-b"_s};
        QTest::newRow("one alone") << QStringList{u"db-frankfurt-rack12-node07"_s}
                                   << QStringList{u"db-frankfurt-rack12-node07"_s};
        QTest::newRow("an address beside names")
            << QStringList{u"ws://10.0.0.3:3001"_s, u"db-frankfurt-a"_s, u"db-frankfurt-b"_s}
            << QStringList{u"10.0.0.3:3001"_s, u"a"_s, u"b"_s};
        QTest::newRow("none") << QStringList() << QStringList();
    }
    void longNamesLoseWhatAllShare()
    {
        QFETCH(QStringList, names);
        QFETCH(QStringList, wanted);
        const QHash<QString, QString> shown = shortNames(names);
        QStringList made;
        for (const QString &name : names)
            made << shown.value(name);
        QCOMPARE(made, wanted);
    }

    // ---- Links

    void largeClusterShowsLinksThatMatter()
    {
        const ClusterStatus status = clusterOf(numbered(u"cm-%1"_s, 12), 0);
        std::vector<LinkRow> links = linksOf(status);
        const auto shown
            = [&](const QString &chosen) { return pictureOf(status, links, chosen).links; };
        // Those of the master; that nobody hears cm-02 is no news of eleven links.
        const std::vector<LinkPicture> usual = shown({});
        QCOMPARE(usual.size(), std::size_t(11));
        QVERIFY(std::all_of(
            usual.begin(), usual.end(), [](const LinkPicture &link) { return link.isOfMaster; }));
        QCOMPARE(shown(u"cm-08"_s).size(), std::size_t(21));
        // A link that works in one direction only is.
        for (LinkRow &link : links) {
            if (link.from == u"cm-07" && link.to == u"cm-08")
                link.state = u"down"_s;
        }
        QCOMPARE(shown({}).size(), std::size_t(12));
        QCOMPARE(shown({}).back().kind, LinkKind::OneWay);
        QCOMPARE(shown({}).back().a, u"cm-08"_s);
    }

    // ---- Room

    void everythingIsReadable_data()
    {
        QTest::addColumn<QStringList>("names");
        QTest::addColumn<QSize>("size");
        for (const int count : {3, 7, 15, 30}) {
            for (const QSize &size : {kSmall, kLarge}) {
                const auto add = [&](const char *kind, const QString &pattern) {
                    QTest::addRow(
                        "%d machines, %s names, %dx%d", count, kind, size.width(), size.height())
                        << numbered(pattern, count) << size;
                };
                add("short", u"cm-%1"_s);
                add("long", u"db-frankfurt-rack12-node%1"_s);
                add("different long", u"%1-database-server"_s);
            }
        }
    }
    void everythingIsReadable()
    {
        QFETCH(QStringList, names);
        QFETCH(QSize, size);
        const QHash<QString, QString> shown = shortNames(names);
        // Wherever the master with its many words stands.
        for (int master = 0; master < names.size(); master += std::max(1, int(names.size()) / 5)) {
            Shown f(clusterOf(names, master), size);
            const std::vector<PaintedText> texts = f.texts();
            QVERIFY(texts.size() >= std::size_t(names.size()));
            for (const PaintedText &text : texts)
                QVERIFY2(text.pixels >= 9, qPrintable(text.text));
            for (std::size_t i = 0; i < texts.size(); ++i) {
                QVERIFY2(QRectF(QPointF(), size).contains(texts[i].rect),
                    qPrintable(texts[i].text + told(texts[i].rect)));
                for (std::size_t j = i + 1; j < texts.size(); ++j) {
                    // A line's rectangle has a little air above and below the letters.
                    const QRectF both = texts[i].rect & texts[j].rect;
                    QVERIFY2(both.width() <= 1 || both.height() <= 3,
                        qPrintable(texts[i].text + told(texts[i].rect) + u" and "_s + texts[j].text
                            + told(texts[j].rect)));
                }
            }
            checkMachines(f, names, texts);
        }
    }

    void resizeArrangesAnew()
    {
        Shown f(clusterOf(numbered(u"cm-%1"_s, 15), 0), kSmall);
        const QPointF before = f.view.picture().machine(u"cm-05"_s)->pos();
        f.view.resize(kLarge);
        QVERIFY(f.view.picture().machine(u"cm-05"_s)->pos() != before);
        QVERIFY(spread(f) > kLarge.width() * 0.5);
        f.view.resize(kSmall);
        QCOMPARE(f.view.picture().machine(u"cm-05"_s)->pos(), before);
        QVERIFY(spread(f) > kSmall.width() * 0.5);
    }

    void handZoomsAndFitsAgain()
    {
        Shown f(clusterOf(numbered(u"cm-%1"_s, 7), 0), kSmall);
        const QTransform fitted = f.view.transform();
        const QPointF middle(400, 150);
        QWheelEvent wheel(middle, f.view.mapToGlobal(middle), {}, {0, 360}, Qt::NoButton,
            Qt::NoModifier, Qt::NoScrollPhase, false);
        QCoreApplication::sendEvent(f.view.viewport(), &wheel);
        QVERIFY(f.view.transform().m11() > fitted.m11() * 1.5);
        const QPointF at = f.view.picture().machine(u"cm-02"_s)->pos();
        f.view.resize(kSmall + QSize(40, 40)); // Whoever has zoomed keeps what is in view.
        QCOMPARE(f.view.picture().machine(u"cm-02"_s)->pos(), at);
        f.view.resize(kSmall);
        QTest::keyClick(&f.view, Qt::Key_F);
        QCOMPARE(f.view.transform(), fitted);
    }

    void machinesKeepTheirPlaces()
    {
        const QStringList names = numbered(u"cm-%1"_s, 15);
        Shown f(clusterOf(names, 0), kSmall);
        QList<QPointF> before;
        for (const QString &name : names)
            before << f.view.picture().machine(name)->pos();
        // Another master, other faults, and told in another order.
        ClusterStatus status = clusterOf(names, 6);
        std::reverse(status.nodes.begin(), status.nodes.end());
        f.tell(status);
        for (qsizetype i = 0; i < names.size(); ++i)
            QCOMPARE(f.view.picture().machine(names[i])->pos(), before[i]);
    }

    void toolTipHasEverything()
    {
        const QStringList names = numbered(u"db-frankfurt-rack12-node%1"_s, 30);
        Shown f(clusterOf(names, 0), kSmall);
        QVERIFY(f.view.picture().machine(names[0])->toolTip().contains(u"postgres"_s));
        QVERIFY(f.view.picture().machine(names[1])->toolTip().contains(u"remote host"_s));
        QVERIFY(f.view.picture().machine(names[2])->toolTip().contains(names[2]));
        for (const QString &name : names)
            QVERIFY(f.view.accessibleDescription().contains(name));
    }

    void roundTripsThatNobodyReadsPaintNothing()
    {
        const ClusterStatus status = clusterOf(numbered(u"cm-%1"_s, 30), 0);
        Shown f(status, kSmall);
        // A lease with time left would run down, and repaint its ring, if this test is slow.
        Q_EMIT f.cluster.connection()->leaseArrived(*status.master, 0, 1200);
        QSignalSpy spy(&f.view.picture(), &QGraphicsScene::changed);
        QCoreApplication::processEvents();
        spy.clear();
        std::vector<LinkRow> links = linksOf(status);
        for (LinkRow &link : links)
            link.rttUs += link.rttUs > 0 ? 17 : 0;
        Q_EMIT f.cluster.connection()->linksArrived(links);
        ClusterStatus later = status;
        for (NodeRow &row : later.nodes)
            row.uptimeS += 1;
        Q_EMIT f.cluster.connection()->statusArrived(later);
        QCoreApplication::processEvents();
        QCOMPARE(spy.count(), 0);
    }

private:
    /// Machines touch neither each other nor words, and each has its name.
    static void checkMachines(
        const Shown &f, const QStringList &names, const std::vector<PaintedText> &texts)
    {
        const QHash<QString, QString> shown = shortNames(names);
        std::vector<QRectF> frames;
        for (const QString &name : names) {
            const MachineItem *item = f.view.picture().machine(name);
            const double half = item->radius();
            const QRectF frame
                = f.onScreen({item->pos() - QPointF(half, half), QSizeF(2 * half, 2 * half)});
            for (const QRectF &other : frames)
                QVERIFY2(!frame.intersects(other), qPrintable(name));
            frames.push_back(frame);
            const QString word = shown.value(name);
            QVERIFY2(std::any_of(texts.begin(), texts.end(),
                         [&word](const PaintedText &text) { return isFor(text.text, word); }),
                qPrintable(word));
            if (f.view.picture().ring().areWordsInside)
                continue;
            for (const PaintedText &text : texts)
                QVERIFY2(!frame.intersects(text.rect.adjusted(0, 2, 0, -2)),
                    qPrintable(name + told(frame) + text.text + told(text.rect)));
        }
    }
    /// From the leftmost machine to the rightmost, in pixels.
    static double spread(const Shown &f)
    {
        QRectF all;
        for (const QString &name : f.view.picture().order())
            all |= f.onScreen(f.view.picture().machine(name)->frameRect());
        return all.width();
    }
};

QTEST_MAIN(TestMonitorTopology)
#include "tst_monitor_topology.moc"
