// Does what machines and people wrote stay text, wherever the monitor shows or saves it?

#include "gui/timeline_fixture.h"
#include "model/event_export.h"
#include "window/connect_dialog.h"
#include "window/main_window.h"
#include "window/sidebar.h"

#include <QLabel>
#include <QListWidget>
#include <QTemporaryDir>
#include <QTest>
#include <QTextDocumentFragment>

using namespace clustd;
using namespace clustd::monitor;
using namespace Qt::Literals::StringLiterals;

class TestMonitorPlainText : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    /// A label that is made empty is filled later, with words that may be anybody's.
    void noLabelGuessesWhetherItsTextIsMarkup()
    {
        Cluster cluster(u"web"_s, tests::nobody());
        const ActionDialog action(
            ActionDialog::Action::Pause, cluster, tests::nobody().credentials);
        const ConnectDialog connection;
        const MainWindow window(nullptr);
        const auto guesses
            = [](const QLabel *label) { return label->textFormat() == Qt::AutoText; };
        for (const QWidget *top :
            std::initializer_list<const QWidget *>{&action, &connection, &window}) {
            const QList<QLabel *> labels = top->findChildren<QLabel *>();
            QVERIFY(!labels.isEmpty());
            for (const QLabel *label : labels) {
                const bool isSelectable
                    = label->textInteractionFlags().testFlag(Qt::TextSelectableByMouse);
                QVERIFY2(
                    !isSelectable || !guesses(label), label->parent()->metaObject()->className());
            }
        }
    }

    void tipOfTheOverviewIsText()
    {
        ClusterBook book;
        Sidebar sidebar(book);
        OverviewWords words;
        words.subline = u"<b>web</b> is paused"_s;
        sidebar.setOverview(words);
        const QString tip = sidebar.findChild<QListWidget *>()->item(0)->toolTip();
        QCOMPARE(QTextDocumentFragment::fromHtml(tip).toPlainText(), words.subline);
    }

    void noCellIsAFormula()
    {
        ClusterBook book;
        std::vector<control::EventEntry> entries;
        for (const QString &text : {u"=1+1"_s, u"+1"_s, u"-1"_s, u"@A1"_s, u"a=1"_s}) {
            entries.push_back(
                {entries.size() + 1, u"2025-01-01T00:00:0%1.000Z"_s.arg(entries.size()), 1,
                    u"cm-1"_s, 1, u"alarm"_s, {{u"text"_s, text}}});
        }
        const Cluster *cluster = book.addJournal(u"journal"_s, entries);
        const QTemporaryDir folder;
        QFile file(folder.filePath(u"events.csv"_s));
        QVERIFY(writeEvents(file.fileName(), cluster->events(), {0, 1, 2, 3, 4}));
        QVERIFY(file.open(QIODevice::ReadOnly));
        const QByteArray written = file.readAll();
        for (const char *cell : {"\"'=1+1\"", "\"'+1\"", "\"'-1\"", "\"'@A1\"", "\"a=1\""})
            QVERIFY2(written.contains(cell), written.constData());
    }
};

QTEST_MAIN(TestMonitorPlainText)
#include "tst_monitor_plain_text.moc"
