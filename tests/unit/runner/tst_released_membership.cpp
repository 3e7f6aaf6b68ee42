// Do the state directories that d189b20a wrote during init, join and leave open whole?
// ../storage/README.md describes them. Their join key belongs to a cluster that no longer exists.

#include "config/stored_machine_id.h"
#include "runner/admissions.h"
#include "runner/storage_host.h"
#include "storage/journal.h"
#include "storage/settings.h"

#include <QDir>
#include <QFile>
#include <QTemporaryDir>
#include <QTest>

using namespace Qt::Literals::StringLiterals;

namespace clustd::runner {

class TestReleasedMembership : public QObject
{
    Q_OBJECT

    static QString uriOf(const QString &id) { return u"ws://127.0.0.%1:2347%1"_s.arg(id.back()); }

    static QString describe(const Admission &admission)
    {
        const auto &role = admission.entry.role;
        return admission.entry.id
            + (!role                                        ? u" gone"_s
                    : *role == election::MachineRole::Voter ? u" voter"_s
                                                            : u" standby"_s);
    }

    static void copyFixture(const QTemporaryDir &folder, const QString &name)
    {
        const QDir from(
            QStringLiteral(CLUSTD_SOURCE_DIR "/tests/unit/storage/released/d189b20a-") + name);
        for (const QString &file : from.entryList(QDir::Files)) {
            const QString to = folder.filePath(file);
            QVERIFY(QFile::copy(from.filePath(file), to));
            QVERIFY(QFile::setPermissions(to, QFile::ReadOwner | QFile::WriteOwner));
        }
    }

private Q_SLOTS:
    void init() { QTest::failOnWarning(QRegularExpression(u".*"_s)); }

    void opens_data()
    {
        QTest::addColumn<QString>("id");
        QTest::addColumn<QString>("voters");
        QTest::addColumn<QString>("admissions");
        QTest::addColumn<QString>("departure");
        QTest::newRow("init") << "cm-1"
                              << "cm-1"
                              << ""
                              << "";
        QTest::newRow("join") << "cm-3"
                              << "cm-1, cm-2, cm-3"
                              << "cm-2 voter, cm-3 voter"
                              << "";
        QTest::newRow("leaving") << "cm-3"
                                 << "cm-1, cm-2"
                                 << "cm-2 voter, cm-3 standby"
                                 << "cm-3 gone";
        QTest::newRow("remaining") << "cm-1"
                                   << "cm-1, cm-2"
                                   << "cm-2 voter, cm-3 gone"
                                   << "";
        QTest::newRow("left") << "cm-3"
                              << ""
                              << ""
                              << "";
    }

    void opens()
    {
        QFETCH(QString, id);
        QFETCH(QString, voters);
        QFETCH(QString, admissions);
        QFETCH(QString, departure);
        const QTemporaryDir folder;
        copyFixture(folder, QString::fromLatin1(QTest::currentDataTag()));
        const storage::StateOwner owner{"clustd", NodeId{id.toStdString()}};

        const QString events = folder.filePath(u"events.jsonl"_s);
        QFile lines(events);
        QVERIFY(lines.open(QIODevice::ReadOnly));
        const auto count = std::size_t(lines.readAll().count('\n'));
        QCOMPARE(storage::Journal(id, events).entries().size(), count);

        config::Config config;
        config.stateDir = folder.path();
        config.server.remoteAddress = QUrl(uriOf(id));
        QVERIFY(config::isThisMachinesStateDirectory(config, folder.path()));

        const storage::MachineNames names
            = storage::parseNames(readStateFile(folder.path(), storage::kNamesName));
        DaemonLine line;
        StorageHost host(line, folder.path(), owner, {});
        const Result<void> opened = host.open({{owner.machine, uriOf(id).toStdString()}});
        QVERIFY2(opened, opened ? "" : qPrintable(opened.error().text()));
        Begin begin;
        host.complete(begin);
        const std::optional<JoinKey> key = JoinKey::readFrom(folder.path());
        if (voters.isEmpty()) {
            QVERIFY(begin.vote.isEmpty() && !key);
            return;
        }
        QCOMPARE(names.at(0).id, owner.machine);

        const Result<election::DurableState> state = storage::parseState(owner, begin.vote);
        QVERIFY(state);
        QCOMPARE(state->term, Term{2});
        QCOMPARE(state->set->identity().number, 7330392105001898515U);
        QStringList members;
        for (const election::Member &member : state->set->members())
            members += QString::fromStdString(member.id.value());
        QCOMPARE(members.join(u", "_s), voters);
        const election::Commitment commitment = storage::parseCommitment(begin.commitment);
        QVERIFY(commitment.promise == std::chrono::microseconds(1'234'242));
        QCOMPARE(commitment.elector, "votes");

        QVERIFY(key);
        QStringList admitted;
        for (const Admission &admission : Admissions::readFrom(*key, folder.path()).all()) {
            admitted += describe(admission);
            QCOMPARE(admission.entry.uri, QUrl(uriOf(admission.entry.id)));
        }
        QCOMPARE(admitted.join(u", "_s), admissions);
        const std::optional<Admission> own
            = key->verify(QString::fromUtf8(readStateFile(folder.path(), kDepartureFileName)));
        QCOMPARE(own ? describe(*own) : QString(), departure);
        if (own) {
            const auto settings = storage::Settings::fromJson(begin.settings);
            QVERIFY(settings && settings->maintenance.on);
        }
    }
};

} // namespace clustd::runner

QTEST_GUILESS_MAIN(clustd::runner::TestReleasedMembership)
#include "tst_released_membership.moc"
