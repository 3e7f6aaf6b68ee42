// Which units gain or lose a start gate, and which dependencies get past one?

#include "drivers/systemd/gate_drop_in.h"
#include "drivers/systemd/gated_parts.h"
#include "drivers/systemd/gated_unit.h"
#include "drivers/systemd/unstarted_parts.h"

#include <QTest>

using namespace clustd::drivers;
using namespace Qt::Literals::StringLiterals;

class TestGateDropIn : public QObject
{
    Q_OBJECT

    const QString m_permit = startPermitIn(u"/run/clustd"_s);
    const QString m_name = u"web.service"_s;
    const UnitProperties m_web{{u"Id"_s, m_name}, {u"LoadState"_s, u"loaded"_s}};
    const GateTexts m_installed = planGateChanges(m_permit, {m_web}, {}, {}).toWrite;

    static UnitProperties makePart(
        const QString &id, const QString &whole, const QString &starter = {})
    {
        return {{u"Id"_s, id}, {u"PartOf"_s, whole}, {u"WantedBy"_s, whole + u' ' + starter}};
    }

    [[nodiscard]] QStringList gatedParts(
        const QList<UnitProperties> &candidates, const QList<UnitProperties> &others = {}) const
    {
        QStringList ids;
        for (const GatedPart &part : selectGatedParts({m_web}, candidates, others))
            ids += part.unit.value(u"Id"_s) + u" of "_s + part.mainUnit;
        return ids;
    }

private Q_SLOTS:
    void onlyAServiceThatCanSeeThePermitRunsACommand()
    {
        QVERIFY(m_installed.value(m_name).contains("ExecCondition=+"));
        const QList<UnitProperties> others{
            {{u"Id"_s, u"job.timer"_s}}, {{u"Id"_s, m_name}, {u"RootDirectory"_s, u"/srv/jail"_s}}};
        const GateTexts texts = planGateChanges(m_permit, others, {}, m_installed).toWrite;
        QCOMPARE(unitsGatedBy(m_permit, texts).size(), 2);
        QVERIFY(
            !texts.first().contains("ExecCondition") && !texts.last().contains("ExecCondition"));
    }

    void reloadsOnlyUntilSystemdAgrees()
    {
        UnitProperties loaded = m_web;
        loaded.insert(u"DropInPaths"_s, gateDropInPath(m_name));
        QVERIFY(planGateChanges(m_permit, {m_web}, {}, m_installed).needsReload);
        QVERIFY(!planGateChanges(m_permit, {loaded}, {}, m_installed).needsReload);
        QVERIFY(planGateChanges(m_permit, {}, {loaded}, {}).needsReload);
        QVERIFY(!planGateChanges(m_permit, {}, {m_web}, {}).needsReload);
    }

    void retiresOnlyAUnitWithoutADriver()
    {
        QCOMPARE(planGateChanges(m_permit, {}, {}, m_installed).toRetire, QStringList{m_name});
        const GateChanges everywhere = planGateChanges(m_permit, {}, {m_web}, m_installed);
        QCOMPARE(everywhere.toRelease, QStringList{m_name});
        QVERIFY(everywhere.toRetire.isEmpty());
    }

    void takesAnotherInstancesGateOnlyWithItsUnit()
    {
        const QString other = startPermitIn(u"/run/clustd/db"_s);
        QVERIFY(!planGateChanges(other, {}, {}, m_installed).needsReload);
        const GateChanges moved = planGateChanges(other, {m_web}, {}, m_installed);
        QCOMPARE(permitOfGate(moved.toWrite.value(m_name)), other);
    }

    void leavesAMaskedGateAlone()
    {
        const GateTexts masked{{m_name, QByteArray()}};
        QVERIFY(!planGateChanges(m_permit, {m_web}, {}, masked).needsReload);
        QVERIFY(!planGateChanges(m_permit, {}, {}, masked).needsReload);
    }

    void gatesTheServicesAndTimersAmongAllParts()
    {
        const QList<UnitProperties> candidates{makePart(u"a.service"_s, u"z.target"_s),
            makePart(u"b.timer"_s, u"a.service"_s, u"timers.target"_s),
            makePart(u"c.socket"_s, m_name), makePart(u"d.service"_s, u"other.service"_s),
            makePart(u"z.target"_s, m_name)};
        QCOMPARE(gatedParts(candidates),
            (QStringList{u"a.service of web.service"_s, u"b.timer of web.service"_s}));
    }

    void leavesAPartThatSomethingElseNeeds()
    {
        const QString id = u"cache.service"_s;
        const UnitProperties child = makePart(u"child.service"_s, id);
        const QList<UnitProperties> parts{makePart(id, m_name), child};
        QCOMPARE(gatedParts(parts).size(), 2);
        QVERIFY(gatedParts({makePart(id, m_name, u"other.service"_s), child}).isEmpty());
        QVERIFY(gatedParts(parts, {{{u"Id"_s, id}}}).isEmpty());
        QVERIFY(gatedParts(parts, {{{u"Id"_s, u"idle.service"_s}, {u"Requires"_s, id}}}).isEmpty());
    }

    void retiresAPartOnlyWithItsMainUnit()
    {
        const QString id = u"cache.service"_s;
        const GateTexts installed
            = planGateChanges(m_permit, {m_web}, {}, {}, {{makePart(id, m_name), m_name}}).toWrite;
        QCOMPARE(mainUnitOfGate(installed.value(id)), m_name);
        QCOMPARE(planGateChanges(m_permit, {}, {}, installed).toRetire, (QStringList{id, m_name}));
        const GateChanges detached = planGateChanges(m_permit, {m_web}, {}, installed);
        QCOMPARE(detached.toRelease, QStringList{id});
        QVERIFY(detached.toRetire.isEmpty());
        const UnitProperties user{{u"Id"_s, u"db.service"_s}, {u"Wants"_s, id + u' ' + m_name}};
        QCOMPARE(
            planGateChanges(startPermitIn(u"/run/clustd/db"_s), {user}, {}, installed).toRelease,
            QStringList{id});
    }

    void warnsAboutAPartThatNothingStarts()
    {
        const QMap<QString, UnitProperties> units{
            {u"group.target"_s, {{u"Wants"_s, u"helper.service backup.timer group.target"_s}}},
            {u"backup.timer"_s, {{u"Triggers"_s, u"backup.service"_s}}},
            {u"backup.service"_s, {{u"TriggeredBy"_s, u"backup.timer"_s}}},
            {u"api.service"_s, {{u"TriggeredBy"_s, u"api.socket"_s}}}};
        const auto show = [&units](const QStringList &names) {
            QList<UnitProperties> shown;
            for (const QString &name : names)
                shown.emplace_back(units.value(name)).insert(u"Id"_s, name);
            return shown;
        };
        QList<GatedPart> parts;
        for (const UnitProperties &unit :
            show({u"api.service"_s, u"backup.service"_s, u"backup.timer"_s, u"helper.service"_s}))
            parts += GatedPart{unit, m_name};
        const auto advised = [&](const QString &wants) {
            QStringList names;
            for (const Finding &one : warnAboutUnstartedParts({{{u"Wants"_s, wants}}}, parts, show))
                names += one.remedy.section(u"add-wants web.service "_s, 1).section(u'\'', 0, 0);
            return names.join(u' ');
        };
        QCOMPARE(advised({}), u"api.socket backup.timer helper.service"_s);
        QCOMPARE(advised(u"backup.timer"_s), u"api.socket helper.service"_s);
        QCOMPARE(advised(u"group.target"_s), u"api.socket"_s);
        QCOMPARE(advised(u"group.target api.service"_s), QString());
    }

    void aDependencyEscapesUnlessItRunsAnyway()
    {
        const auto escapes = [this](const QString &name, const QString &wantedBy) {
            return escapesStartGate({m_name, {}},
                {name,
                    {{u"LoadState"_s, u"loaded"_s}, {u"FragmentPath"_s, u"/lib/unit"_s},
                        {u"WantedBy"_s, QStringList{wantedBy}}}});
        };
        QVERIFY(escapes(u"worker.service"_s, m_name));
        QVERIFY(escapes(u"srv.mount"_s, m_name));
        QVERIFY(!escapes(u"srv.mount"_s, u"local-fs.target"_s));
        QVERIFY(!escapes(u"network-online.target"_s, m_name));
    }
};

QTEST_GUILESS_MAIN(TestGateDropIn)
#include "tst_gate_drop_in.moc"
