// Does clustd manage the unit behind a wrapper, and keep the wrapper from starting it at boot?

#include "drivers/systemd/unit_state.h"
#include "drivers/systemd/wrapper_unit.h"
#include "unit/provisioning/scripted_host.h"

#include <QScopeGuard>

using namespace clustd::drivers;
using namespace clustd::test;

class TestWrapperUnit : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void findsTheUnitThatDoesTheWork()
    {
        const ScriptedHost host;
        host.write(u"systemctl"_s,
            "#!/bin/sh\ncase ${5%.service}:${2#*=} in\n"
            "mail:ExecStart | rules:ExecStart) echo '{ path=/bin/true ; argv[]=/bin/true }';;\n"
            "real:ExecStart | rules:*ExecStop*) echo '{ path=/bin/real ; argv[]=/bin/real }';;\n"
            "*:Wants*) echo mail@-.service network.target;;\n"
            "*:ConsistsOf*) echo mail@-.service mail@unused.service;;\n"
            "mail@-:WantedBy*) echo mail.service;;\n"
            "alias:Id) echo real.service;;\nesac\n");
        const auto restore = qScopeGuard([path = qgetenv("PATH")] { qputenv("PATH", path); });
        qputenv("PATH", QFile::encodeName(host.path({})));
        QCOMPARE(unitsBehind(u"mail"_s), QStringList{u"mail@-.service"_s});
        QCOMPARE(unitsBehind(u"real"_s), QStringList{u"real"_s});
        QCOMPARE(unitsBehind(u"rules"_s), QStringList{u"rules"_s});
        QCOMPARE(unitsBehind(u"alias"_s), QStringList{u"real.service"_s});
        QCOMPARE(soleWrapperOf(u"mail@-.service"_s), u"mail.service"_s);
        QCOMPARE(soleWrapperOf(u"real.service"_s), QString());
    }

    void disablesOnlyAWrapperThatStartsNothingElse()
    {
        const QString name = u"mail@-.service"_s;
        const QStringList wrapper{u"mail.service"_s};
        const UnitState unit(name,
            {{u"LoadState"_s, u"loaded"_s}, {u"UnitFileState"_s, u"enabled-runtime"_s},
                {u"PartOf"_s, wrapper}, {u"WantedBy"_s, wrapper}});
        const auto faultWith = [&](const QString &state, const QStringList &wants) {
            const UnitState puller(wrapper[0], {{u"UnitFileState"_s, state}, {u"Wants"_s, wants}});
            return unitFault(unit, {puller}, {name}).value_or(UnitFault());
        };
        QCOMPARE(faultWith(u"disabled"_s, {name}).what, QString());
        QCOMPARE(faultWith(u"enabled"_s, {name}).enabledUnit, wrapper[0]);
        const UnitFault shared = faultWith(u"enabled"_s, {name, u"mail@b.service"_s});
        QCOMPARE(shared.enabledUnit, QString());
        QVERIFY(shared.remedy.contains(u"systemctl disable mail.service"));
    }

    void disablesAnInitScriptButNoOtherGeneratedUnit()
    {
        const QString name = u"exim4.service"_s;
        const auto unitToDisable = [&](const QString &source, const QStringList &wantedBy) {
            const UnitState unit(name,
                {{u"LoadState"_s, u"loaded"_s}, {u"UnitFileState"_s, u"generated"_s},
                    {u"SourcePath"_s, source}, {u"WantedBy"_s, wantedBy}});
            return unitFault(unit, {}, {name}).value_or(UnitFault()).enabledUnit;
        };
        const QStringList targets{u"graphical.target"_s, u"multi-user.target"_s};
        QCOMPARE(unitToDisable(u"/etc/init.d/exim4"_s, targets), name);
        QCOMPARE(unitToDisable(u"/etc/init.d/exim4"_s, {}), QString());
        QCOMPARE(unitToDisable(u"/etc/containers/systemd/exim4.container"_s, targets), QString());
    }
};

QTEST_GUILESS_MAIN(TestWrapperUnit)
#include "tst_wrapper_unit.moc"
