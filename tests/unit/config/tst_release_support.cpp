// Is a setting refused while a machine runs a release that cannot read it?

#include "config/release_support.h"
#include "drivers/contract/builtin_types.h"

#include <QTest>

using namespace clustd;
using namespace Qt::Literals::StringLiterals;

class TestReleaseSupport : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aCheckNeedsAllMachinesUpgraded()
    {
        control::NodeRow machine;
        machine.id = u"cm-2"_s;
        machine.version = u"1.0.0"_s;
        config::Config file;
        file.drivers.emplace_back().type = drivers::execType();
        QVERIFY(config::checkReleasesSupport(file, {machine}));

        file.drivers.emplace_back().type = drivers::checkType();
        const Result<void> refused = config::checkReleasesSupport(file, {machine});
        QVERIFY(!refused);
        QVERIFY(
            refused.error().what.contains(u"cm-2") && refused.error().remedy.contains(u"upgrade"));

        machine.state = u"unreachable"_s;
        QVERIFY(!config::checkReleasesSupport(file, {machine}));
        machine.supportsChecks = true;
        QVERIFY(config::checkReleasesSupport(file, {machine}));
    }
};

QTEST_GUILESS_MAIN(TestReleaseSupport)
#include "tst_release_support.moc"
