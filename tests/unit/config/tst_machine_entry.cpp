// Is one entry of cluster.machines changed, however the list is written, and nothing else?

#include "config/machine_entry.h"

#include <QTest>

using namespace clustd;
using namespace clustd::config;
using namespace Qt::Literals::StringLiterals;
using election::MachineRole;

class TestMachineEntry : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void changesTheList_data()
    {
        QTest::addColumn<QByteArray>("before");
        QTest::addColumn<QString>("role");
        QTest::addColumn<QByteArray>("after"); // Empty: refused
        const auto row = [](const char *name, const QByteArray &before, const char *role,
                             const QByteArray &after) {
            const QByteArray head = "cluster:\n  machines:";
            const QByteArray tail = "  # the end\n  secret: x\n";
            QTest::newRow(name) << head + before + tail << QString::fromLatin1(role)
                                << (after.isEmpty() ? after : head + after + tail);
        };
        const QByteArray a = "\n    - ws://a:1 # first\n";
        const QByteArray b = "    - {uri: 'ws://b:1', id: 'b'}\n";
        row("added", a, "voter", a + b);
        row("there already", a + "    - ws://b:1\n", "voter", a + "    - ws://b:1\n");
        row("removed", a + b, "", a);
        row("gone already", a, "", a);
        row("another address", a + "    - {id: B, uri: 'ws://old:1'}\n", "voter", a + b);
        row("on several lines", "\n  - uri: ws://b:1\n    priority: 7\n  - ws://c:1\n", "witness",
            "\n  - {uri: 'ws://b:1', id: 'b', role: witness, priority: 7}\n  - ws://c:1\n");
        const QByteArray commented = "\n    - uri: ws://a:1\n      # in the cellar\n      id: a\n";
        row("a comment inside an entry", commented, "voter", commented + b);
        row("in brackets", " ['ws://a:1'] # all\n", "voter",
            " # all\n    - {uri: 'ws://a:1'}\n" + b);
        row("empty", " []\n", "voter", "\n" + b);
        row("Windows", "\r\n    - ws://a:1\r\n", "voter",
            "\r\n    - ws://a:1\r\n    - {uri: 'ws://b:1', id: 'b'}\r\n");
        row("brackets on several lines", " [\n    'ws://a:1']\n", "voter", "");
        row("Latin-1", "\n    - ws://a:1 # M\xfcller\n", "voter", "");
        row("another one's address", "\n    - {uri: 'ws://b:1', id: c}\n", "voter", "");
    }

    void changesTheList()
    {
        QFETCH(QByteArray, before);
        QFETCH(QString, role);
        QFETCH(QByteArray, after);
        MachineEntry entry{u"b"_s, QUrl(u"ws://b:1"_s), std::nullopt};
        if (!role.isEmpty())
            entry.role = role == u"voter" ? MachineRole::Voter : MachineRole::Witness;
        QCOMPARE(withEntry(before, entry).value_or(QByteArray()), after);
    }

    void aMachineThatIsRemovedIsNoLongerPreferred_data()
    {
        QTest::addColumn<QByteArray>("before");
        QTest::addColumn<QByteArray>("after");
        QTest::newRow("in brackets") << "  prefer: [B, a, '::1'] # best first\n"_ba
                                     << "  prefer: [a, '::1'] # best first\n"_ba;
        QTest::newRow("by its address") << "  prefer: [a, host-b]\n"_ba
                                        << "  prefer: [a]\n"_ba;
        QTest::newRow("the only one") << "  prefer: [b]\n"_ba
                                      << ""_ba;
        QTest::newRow("on several lines") << "  prefer:\n  - b\n  - a\n"_ba
                                          << "  prefer:\n  - a\n"_ba;
        QTest::newRow("not preferred") << "  prefer: [ a ]\n"_ba
                                       << "  prefer: [ a ]\n"_ba;
    }

    void aMachineThatIsRemovedIsNoLongerPreferred()
    {
        QFETCH(QByteArray, before);
        QFETCH(QByteArray, after);
        const QByteArray head = "cluster:\n  machines:\n    - ws://a:1\n";
        const QByteArray yaml = head + "    - {uri: 'ws://host-b:1', id: b}\n" + before;
        QCOMPARE(withEntry(yaml, {u"b"_s, QUrl(u"ws://host-b:1"_s), {}}).value_or(QByteArray()),
            head + after);
    }
};

QTEST_GUILESS_MAIN(TestMachineEntry)
#include "tst_machine_entry.moc"
