// Which programs does a driver's command need, as far as its text says?

#include "drivers/processes/program_fault.h"
#include "drivers/processes/shell_commands.h"

#include <QFile>
#include <QTemporaryDir>
#include <QTest>

using namespace Qt::Literals::StringLiterals;

namespace clustd::drivers {

class TestShellCommands : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void namesThePrograms_data()
    {
        QTest::addColumn<QString>("text");
        QTest::addColumn<QString>("programs");
        const auto row = [](const char *name, const char *text, const char *programs) {
            QTest::newRow(name) << QString::fromUtf8(text) << QString::fromUtf8(programs);
        };
        row("one", "/opt/web/stop.sh --now", "/opt/web/stop.sh");
        row("a chain", "ip a add 10.0.0.9/24 dev eth0 && arping -c 2 10.0.0.9 || exit 1; logger up",
            "ip arping logger");
        row("in the background", "web >/dev/null 2>&1 & echo $! > pid", "web");
        row("a pipe", "ip address show | grep -q '10.0.0.9; rm'", "ip grep");
        row("a substitution", "kill -0 $(cat pid) \"`id -u`\" \"$(date +%s)\"", "cat id date");
        row("arithmetic", "sleep $((2 * 3))", "sleep");
        row("keywords", "while ! curl -fs http://x/; do sleep 1; done; if [ -e x ]; then rm x; fi",
            "curl sleep rm");
        row("a loop over words", "for i in one two; do touch $i; done", "touch");
        row("variables", "PATH=/opt/bin:$PATH A=b web; $HOME/bin/start; \"$X\" y", "web");
        row("wrappers", "exec nohup setsid /opt/worker --loop", "nohup setsid /opt/worker");
        row("env", "env A=1 web", "env web");
        row("a function", "say() { echo \"$*\" >> log; }; say up; web", "web");
        row("a subshell", "(cd /srv && web &) ; true", "web");
        row("a comment", "web # or rather nginx\nother", "web other");
        row("quotes", "'/opt/my web/run' 'a b'", "/opt/my web/run");
        row("a here-document", "cat <<EOF\nnot a program\nEOF", "");
        row("patterns", "web; case $1 in up) down;; esac", "web");
        row("builtins alone", "test -e x && true; : ; [ -e y ] || exit 1", "");
        row("nothing", "", "");
        row("unfinished", "web \"and $(more", "more web");
    }

    void namesThePrograms()
    {
        QFETCH(QString, text);
        QFETCH(QString, programs);
        QStringList found = programsOf({{u"/bin/sh"_s, u"-c"_s, text}});
        QCOMPARE(found.takeFirst(), u"/bin/sh"_s);
        QStringList wanted = programs.split(u' ', Qt::SkipEmptyParts);
        if (programs.startsWith(u"/opt/my"))
            wanted = {programs};
        found.sort();
        wanted.sort();
        QCOMPARE(found, wanted);
    }

    void aListOfWordsIsOneProgram()
    {
        QCOMPARE(programsOf({{u"systemctl"_s, u"stop"_s, u"a; b"_s}}), QStringList{u"systemctl"_s});
        QCOMPARE(simpleCommands({{u"bash"_s, u"-c"_s, u"exec docker stop $NAME"_s}}),
            (std::vector<SimpleCommand>{{u"docker"_s, u"stop"_s, QString()}}));
    }

    /// What others write there runs with the rights of clustd.
    void knowsWhatOthersMayChange()
    {
        const QTemporaryDir folder;
        QFile script(folder.filePath(u"start.sh"_s));
        QVERIFY(script.open(QIODevice::WriteOnly));
        const auto owner = QFile::ReadOwner | QFile::WriteOwner | QFile::ExeOwner;
        QVERIFY(script.setPermissions(owner));
        const QStringList files
            = programFiles({{u"/bin/sh"_s, u"-c"_s, u"./start.sh; ./none.sh"_s}}, folder.path());
        QVERIFY(files.contains(folder.filePath(u"start.sh"_s)));
        QVERIFY(changeableByOthers(u"driver"_s, u"web"_s, files).isEmpty());
        QVERIFY(script.setPermissions(owner | QFile::WriteOther));
        const QList<Finding> found = changeableByOthers(u"driver"_s, u"web"_s, files + files);
        QCOMPARE(found.size(), 1);
        QCOMPARE(found.front().health, Health::Warning);
        QVERIFY2(found.front().remedy.contains(u"chmod"_s), qPrintable(found.front().remedy));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestShellCommands)
#include "tst_shell_commands.moc"
