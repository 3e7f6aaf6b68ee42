// Does a service of one's own commands follow each new master, and say whose data it has?

#include "unit/drivers/driver_by_hand.h"

#include <QDir>
#include <QFile>

using namespace Qt::Literals::StringLiterals;

namespace clustd::drivers {

class TestReplicatedDriver : public QObject
{
    Q_OBJECT

    /// n1, with a service that writes down what it is told.
    struct Machine
    {
        DriverByHand f;

        Machine()
        {
            const QString fault = f.make(
                "{name: db, type: exec, run: [sleep, '1000'], promote: 'echo promote >> told', "
                "demote: 'echo demote $CLUSTD_MASTER_HOST >> told', position: 'cat offset'}");
            if (!fault.isEmpty())
                qFatal("%s", qUtf8Printable(fault));
            f.scope.folder = f.folder.path();
            begin();
        }
        void begin() { f.driver = f.config.type->make(f.config, f.scope); }
        QString startAs(const QString &master, Term token)
        {
            f.activation.master = master;
            f.activation.token = token;
            return f.start();
        }
        void follow(const QString &master, Term token)
        {
            f.driver->take(Topology{master, master + u".test"_s, token, {}, 0, {}});
        }
        [[nodiscard]] QByteArray told() const
        {
            QFile file(f.folder.filePath(u"told"_s));
            return file.open(QIODevice::ReadOnly) ? file.readAll() : QByteArray();
        }
        void setOffset(const QByteArray &text) const
        {
            QFile file(f.folder.filePath(u"offset"_s));
            QVERIFY(file.open(QIODevice::WriteOnly));
            file.write(text);
        }
        [[nodiscard]] DataCopy copy() const
        {
            std::optional<DataCopy> read;
            f.driver->readData([&read](const DataCopy &copy) { read = copy; });
            return QTest::qWaitFor([&read] { return read.has_value(); }, 20000) ? *read
                                                                                : DataCopy{};
        }
    };

private Q_SLOTS:
    void followsEachNewMaster()
    {
        Machine machine;
        QCOMPARE(machine.startAs(u"n2"_s, {}), u"ok"_s);
        machine.follow(u"n2"_s, Term{5});
        QTRY_VERIFY(machine.told().endsWith("demote n2.test\n"));
        machine.follow(u"n3"_s, Term{6});
        QTRY_VERIFY(machine.told().endsWith("demote n3.test\n"));
        // Its own mastership is no reason to follow.
        machine.follow(u"n1"_s, Term{7});
        QCOMPARE(machine.startAs(u"n1"_s, Term{7}), u"ok"_s);
        QVERIFY(machine.told().endsWith("demote n3.test\npromote\n"));
    }

    void itsPositionCountsUnderTheMastershipThatItFollowed()
    {
        Machine machine;
        machine.setOffset("120\n");
        QCOMPARE(machine.startAs(u"n2"_s, {}), u"ok"_s);
        machine.follow(u"n2"_s, Term{5});
        QTRY_COMPARE(machine.copy(), (DataCopy{Term{5}, 120, true}));
        machine.follow(u"n2"_s, Term{6}); // The same master again
        QCOMPARE(machine.copy(), (DataCopy{Term{6}, 120, true}));
        // After a restart, before anybody is master.
        machine.begin();
        QCOMPARE(machine.copy(), (DataCopy{Term{6}, 120, true, 0, false}));
        QCOMPARE(machine.startAs(u"n1"_s, Term{8}), u"ok"_s);
        QCOMPARE(machine.copy(), (DataCopy{Term{8}, 120, true}));
        // Who cannot say it does not stand, and votes with what is known.
        machine.setOffset("many\n");
        QCOMPARE(machine.copy(), (DataCopy{Term{8}, 120, false}));
        // After a restart only the stored term is known. It still outranks older data.
        machine.begin();
        QCOMPARE(machine.copy(), (DataCopy{Term{8}, 0, false}));
    }

    void isNotPromotedUntilTheTermCanBeStored()
    {
        Machine machine;
        const QString termFile = machine.f.scope.place + u"/db.followed"_s;
        QVERIFY(QDir().mkdir(termFile)); // Even root cannot replace a directory with a file.
        QVERIFY(machine.startAs(u"n1"_s, Term{7}).contains(u"db.followed: cannot be written"_s));
        QCOMPARE(machine.told(), "");
        QVERIFY(QDir().rmdir(termFile));
        QCOMPARE(machine.startAs(u"n1"_s, Term{7}), u"ok"_s);
    }

    void doesNotFollowUntilTheTermCanBeStored()
    {
        Machine machine;
        QCOMPARE(machine.startAs(u"n2"_s, {}), u"ok"_s);
        const QString termFile = machine.f.scope.place + u"/db.followed"_s;
        QVERIFY(QDir().mkdir(termFile));
        machine.follow(u"n2"_s, Term{5});
        QVERIFY(QDir().rmdir(termFile));
        machine.follow(u"n3"_s, Term{6});
        QTRY_VERIFY(machine.told().endsWith("demote n3.test\n"));
        QVERIFY(!machine.told().contains("n2.test"));
    }

    void whatWasNeverReadIsNotSaidToBeEmpty()
    {
        static int s_warnings = 0;
        Machine machine;
        bool isSaid = false;
        const auto before = qInstallMessageHandler(
            [](QtMsgType type, const QMessageLogContext &, const QString &) {
                s_warnings += type == QtWarningMsg ? 1 : 0;
            });
        machine.f.driver->readData([&isSaid](const DataCopy &) { isSaid = true; });
        const bool hasFailed = QTest::qWaitFor([] { return s_warnings != 0; }, 20000);
        qInstallMessageHandler(before);
        QVERIFY(hasFailed);
        QVERIFY(!isSaid);
        machine.setOffset("0\n");
        QCOMPARE(machine.copy(), (DataCopy{{}, 0, true, 0, false}));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestReplicatedDriver)
#include "tst_replicated_driver.moc"
