// Does a shell read a quoted path in a printed command as exactly that path?

#include "util/run_to_end.h"
#include "util/shell_quoted.h"
#include "util/trusted_path.h"

#include <QTest>

using namespace clustd;
using namespace Qt::Literals::StringLiterals;

class TestShellQuoted : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void leavesAPlainPathAlone() { QCOMPARE(shellQuoted(u"/srv/a-1_b.c"_s), u"/srv/a-1_b.c"_s); }

    void aShellReadsOneWord()
    {
        for (const QString &path : {u""_s, u"/srv/fast disk;echo x"_s, u"it's"_s,
                 u"$HOME `echo x` \"\\"_s, u"~"_s, u"/*"_s, u"a\n"_s}) {
            const ProgramResult shell
                = runToEnd({u"sh"_s, u"-c"_s, u"printf '[%s]' first "_s + shellQuoted(path)},
                    {.timeout = std::chrono::seconds(30)});
            QCOMPARE(QString::fromUtf8(shell.output), u"[first][%1]"_s.arg(path));
        }
    }

    void theRemedyForAnUnsafeFileQuotesIt()
    {
        PathFault fault;
        fault.kind = PathFault::Kind::Writable;
        fault.path = "/etc/my files";
        QVERIFY(fault.remedy().ends_with("chmod go-w '/etc/my files'"));
    }
};

QTEST_GUILESS_MAIN(TestShellQuoted)
#include "tst_shell_quoted.moc"
