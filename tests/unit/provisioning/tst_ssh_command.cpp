// Is a reply over ssh read up to its limit, and refused beyond it?

#include "provisioning/ssh_command.h"

#include <QTest>

using namespace clustd;
using namespace clustd::provisioning;
using namespace Qt::Literals::StringLiterals;

class TestSshCommand : public QObject
{
    Q_OBJECT

    /// A local shell stands in for ssh. It runs @p noise, and then prints a valid reply.
    static Result<QJsonObject> askAfter(const QString &noise)
    {
        const QString script
            = u"read question; %1 2>/dev/null; printf '\\n{\\42ok\\42: true}\\n'"_s.arg(noise);
        SshCommand command(
            {u"sh -c \"%1\""_s.arg(script)}, u"cm-2"_s, u"/etc/clustd/config.yml"_s, {u"apply"_s});
        return command.sendRequest({});
    }

private Q_SLOTS:
    void thereIsRoomForTheLargestConfiguration()
    {
        const Result<QJsonObject> reply = askAfter(u"head -c 1500000 /dev/zero"_s);
        QVERIFY2(reply, reply ? "" : qPrintable(reply.error().text()));
    }

    void aLongerReplyIsRefused_data()
    {
        QTest::addColumn<QString>("noise");
        QTest::newRow("one line") << u"head -c 5000000 /dev/zero"_s;
        QTest::newRow("many lines") << u"head -c 5000000 /dev/zero | fold -b -w 1000"_s;
    }
    void aLongerReplyIsRefused()
    {
        QFETCH(QString, noise);
        const Result<QJsonObject> reply = askAfter(noise);
        QVERIFY(!reply);
        QCOMPARE(reply.error().what, u"the SSH reply exceeds 4 MiB"_s);
    }
};

QTEST_GUILESS_MAIN(TestSshCommand)
#include "tst_ssh_command.moc"
