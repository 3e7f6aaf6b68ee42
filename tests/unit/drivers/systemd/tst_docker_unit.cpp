// Is a unit that starts Docker containers recognised, and one that only mentions Docker left alone?

#include "drivers/systemd/docker_unit.h"
#include "drivers/systemd/unit_state.h"

#include <QSignalSpy>
#include <QTemporaryFile>
#include <QTest>

using namespace clustd::drivers;
using namespace Qt::Literals::StringLiterals;

class TestDockerUnit : public QObject
{
    Q_OBJECT

    static QList<UnitState> unitRunning(const QString &command, uint pid = 0)
    {
        return {UnitState(
            u"web.service"_s, {{u"ExecStart"_s, QStringList{command}}, {u"MainPID"_s, pid}})};
    }

private Q_SLOTS:
    void recognisesCommandsAndScripts_data()
    {
        QTest::addColumn<bool>("startsContainer");
        for (const char *command : {"/usr/bin/docker compose up", "docker run --rm app",
                 "/usr/local/bin/docker-compose -f /srv/a.yml -p web up -d", "docker start -a web",
                 "docker --context default container run app", "docker compose \\\n --verbose up",
                 "/bin/sh -c echo starting; cd /srv && exec 'docker' compose run job"})
            QTest::newRow(command) << true;
        for (const char *command : {"docker pull app", "docker exec db npm run dump",
                 "docker system prune -f", "docker compose -f up.yml pull", "docker-registry start",
                 "backup /var/lib/docker", "# docker run app", "echo try docker run app",
                 "podman run --cgroups=split docker.io/library/docker run"})
            QTest::newRow(command) << false;
    }
    void recognisesCommandsAndScripts()
    {
        QFETCH(bool, startsContainer);
        const QByteArray command = QTest::currentDataTag();
        QTemporaryFile script;
        QVERIFY(script.open() && script.write("#!/bin/bash\n" + command) > 0 && script.flush());
        for (const QString &line : {QString::fromUtf8(command), script.fileName()})
            QCOMPARE(
                findDockerUnit(UnitCommands::of(unitRunning(line))).has_value(), startsContainer);
    }

    void theAlarmFollowsTheUnit()
    {
        DockerUnitWatch watch(nullptr);
        QSignalSpy alarms(&watch, &DockerUnitWatch::alarmed);
        QTemporaryFile script;
        QVERIFY(script.open() && script.write("#!/bin/sh\ndocker run app") > 0 && script.flush());
        watch.update(unitRunning(script.fileName(), 1));
        QTRY_COMPARE(alarms.size(), 1);
        QVERIFY(alarms.last().at(1).value<clustd::control::AlarmMessage>().text().contains(
            u"--compose"));
        QVERIFY(script.resize(0));
        watch.update(unitRunning(script.fileName(), 2));
        QTRY_COMPARE(alarms.size(), 2);
        QVERIFY(alarms.last().at(1).value<clustd::control::AlarmMessage>().text().isEmpty());
    }
};

QTEST_GUILESS_MAIN(TestDockerUnit)
#include "tst_docker_unit.moc"
