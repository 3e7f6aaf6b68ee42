// Does a machine know before its turn comes that it could not run the service, and is it right?

#include "drivers/chain/machine_examination.h"
#include "exec_fixture.h"
#include "recording_driver.h"

#include <QSignalSpy>

#include <atomic>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

/// A type that finds out as many faults as it is told, and nothing else.
class AskedType final : public RecordingType
{
public:
    [[nodiscard]] QList<Finding> examine(const DriverConfig &, const ProcessScope &) const override
    {
        if (silences-- <= 0)
            return {};
        return {{.subject = u"driver"_s,
            .health = Health::Fault,
            .what = u"no answer"_s,
            .remedy = {},
            .isSilence = true}};
    }

    mutable std::atomic<int> silences = 0;
};

class TestMachineExamination : public QObject
{
    Q_OBJECT

private:
    static QString lacking(const ExecFixture &f)
    {
        return lackingFor(f.configs(), f.scope()).what.text();
    }
    static ExecFixture::Added &addMissing(ExecFixture &f)
    {
        ExecFixture::Added &web = f.addRun(u"web"_s, {});
        web.exec.run.argv = {u"/no/such/server"_s, u"--quiet"_s};
        return web;
    }

private Q_SLOTS:
    void theResultNamesTheDriversThatLackSomething()
    {
        ExecFixture f;
        addMissing(f);
        f.add(u"db"_s, u"true"_s, u"true"_s);
        QCOMPARE(lackingFor(f.configs(), f.scope()).what.drivers, QStringList{u"web"_s});
    }

    void whatIsThereIsEnough()
    {
        ExecFixture f;
        f.add(u"web"_s, u"true"_s, u"true"_s);
        QCOMPARE(lacking(f), QString());
    }

    void aMissingProgramIsNamedWithTheRemedy()
    {
        ExecFixture f;
        addMissing(f);
        const QString said = lacking(f);
        QVERIFY2(said.startsWith(
                     u"web: not found or not executable: /no/such/server. To fix: install it"_s),
            qPrintable(said));
    }

    /// Nobody takes this machine for one that cannot serve because of these.
    void whatMayComeOrIsNotNeededIsNoFault()
    {
        {
            ExecFixture f;
            addMissing(f).onFailure = OnFailure::Ignore;
            QCOMPARE(lacking(f), QString());
        }
        {
            ExecFixture f;
            addMissing(f).runOn = RunOn::Others;
            QCOMPARE(lacking(f), QString());
        }
        {
            ExecFixture f;
            f.add(u"disk"_s, u"true"_s, u"true"_s); // It may mount /no.
            addMissing(f);
            QCOMPARE(lacking(f), QString());
        }
        {
            ExecFixture f;
            addMissing(f).waitFor = {{Needed::Kind::Mount, u"/no"_s, 0}};
            QCOMPARE(lacking(f), QString());
        }
        {
            ExecFixture f;
            f.add(u"web"_s, u"/no/such/server || true"_s, u"true"_s);
            QCOMPARE(lacking(f), QString());
        }
    }

    void noMountBringsAProgramOfThePath()
    {
        ExecFixture f;
        f.add(u"disk"_s, u"true"_s, u"true"_s);
        addMissing(f).exec.run.argv = {u"no-such-server"_s};
        QVERIFY(lacking(f).contains(u"no-such-server"_s));
    }

    void saysAtOnceAndAfterEachChange()
    {
        ExecFixture f;
        f.add(u"web"_s, u"true"_s, u"true"_s);
        MachineExamination examination(f.configs(), f.scope());
        QSignalSpy said(&examination, &MachineExamination::examined);
        QTRY_COMPARE(said.size(), 1);
        QCOMPARE(said[0][0].value<clustd::control::AlarmMessage>().text(), QString());
        f.added.clear();
        addMissing(f);
        examination.setDrivers(f.configs());
        QTRY_COMPARE(said.size(), 2);
        QVERIFY(said[1][0].value<clustd::control::AlarmMessage>().text().contains(
            u"/no/such/server"_s));
    }

    /// systemd answers nobody while it reads its units again.
    void whoIsSilentOnceIsNoFault()
    {
        AskedType type;
        DriverConfig driver;
        driver.name = u"web"_s;
        driver.type = &type;
        type.silences = 2;
        MachineExamination examination({driver}, {});
        QSignalSpy said(&examination, &MachineExamination::examined);
        QTRY_COMPARE_WITH_TIMEOUT(said.size(), 1, 20000);
        QCOMPARE(said[0][0].value<clustd::control::AlarmMessage>().text(), QString());

        QSignalSpy fresh(&examination, &MachineExamination::freshExamined);
        driver.name = u"mail"_s;
        for (const int silences : {1, 2}) {
            type.silences = silences;
            examination.examineFresh({driver});
            QTRY_COMPARE(fresh.size(), silences);
            QCOMPARE(fresh.last()[0].toString(), silences == 1 ? QString() : u"no answer"_s);
        }
    }

    void aFaultIsLookedAtAgainSoon()
    {
        QCOMPARE(nextPreflightDelay(true, 2s), Duration(10s));
        QCOMPARE(nextPreflightDelay(false, 1ms), Duration(10s));
        QCOMPARE(nextPreflightDelay(false, 2s), Duration(60s));
    }

    /// Only what a reload would start anew; the rest runs.
    void looksAtWhatIsFresh()
    {
        ExecFixture f;
        addMissing(f);
        MachineExamination examination(f.configs(), f.scope());
        examination.setServing(true);
        QSignalSpy fresh(&examination, &MachineExamination::freshExamined);
        f.add(u"mail"_s, u"true"_s, u"true"_s);
        examination.examineFresh(f.configs());
        QTRY_COMPARE(fresh.size(), 1);
        QCOMPARE(fresh[0][0].toString(), QString());
        f.added[0].exec.run.argv = {u"/no/such/other"_s};
        examination.examineFresh(f.configs());
        QTRY_COMPARE(fresh.size(), 2);
        QVERIFY(fresh[1][0].toString().contains(u"/no/such/other"_s));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestMachineExamination)
#include "tst_machine_examination.moc"
