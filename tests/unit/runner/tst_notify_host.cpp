// The runner notifies people with root's rights, by word of a process that reads what strangers
// send. How much can that make it do?

#include "runner/notify_host.h"
#include "runner/remote/remote_sender.h"

#include <QFile>
#include <QSignalSpy>
#include <QTemporaryDir>
#include <QTest>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace clustd::runner {

class TestNotifyHost : public QObject
{
    Q_OBJECT

    struct Both
    {
        Both()
            : host(line, {}, [this] {
                config::Notify ways;
                ways.command.argv = {u"/bin/sh"_s, u"-c"_s,
                    u"printf '%s|%s|%s\\n' \"$CLUSTD_SUBJECT\" \"$CLUSTD_MASTER\" \"$(wc -c)\" >>%1"_s
                        .arg(log())};
                return std::optional(ways);
            })
        {
            auto [ours, its] = PacketSocket::makePair();
            line.connectTo(std::move(ours));
            end = std::make_unique<RunnerLine>(std::move(its));
            sender = std::make_unique<RemoteSender>(*end);
        }
        [[nodiscard]] QString log() const { return folder.filePath(u"log"_s); }
        [[nodiscard]] QStringList sent() const
        {
            QFile file(log());
            return file.open(QIODevice::ReadOnly)
                ? QString::fromUtf8(file.readAll()).split(u'\n', Qt::SkipEmptyParts)
                : QStringList();
        }
        void send(
            const QString &subject, const QString &master = {}, const QString &text = {}) const
        {
            notify::Notification one;
            one.subject = subject;
            one.master = master;
            one.text = text;
            sender->send(one);
        }

        QTemporaryDir folder;
        DaemonLine line;
        NotifyHost host;
        std::unique_ptr<RunnerLine> end; ///< The daemon's
        std::unique_ptr<RemoteSender> sender;
    };

private Q_SLOTS:
    void oneAtATimeAndOnlyTheNewest()
    {
        const Both f;
        QSignalSpy answered(f.sender.get(), &notify::Sender::delivered);
        for (int i = 0; i < 50; ++i)
            f.send(u"number %1"_s.arg(i));
        QTRY_COMPARE(answered.size(), 1);
        QCOMPARE(f.sent(), (QStringList{u"number 0||0"_s, u"number 49||0"_s}));
    }

    void onlyAFewInARow()
    {
        const Both f;
        QSignalSpy answered(f.sender.get(), &notify::Sender::delivered);
        for (int i = 0; i < NotifyHost::kInARow; ++i) {
            f.send(u"x"_s);
            QTRY_COMPARE(answered.size(), i + 1);
        }
        f.send(u"one too many"_s);
        QVERIFY(!answered.wait(200));
        QCOMPARE(f.sent().size(), NotifyHost::kInARow);
    }

    void whatIsSentIsShortAndPlain()
    {
        const Both f;
        QSignalSpy answered(f.sender.get(), &notify::Sender::delivered);
        f.send(u"\u001b[31mred\n"_s + QString(1000, u'x'), u"$(reboot)"_s, QString(200'000, u'y'));
        QTRY_COMPARE(answered.size(), 1);
        const QStringList words = f.sent().value(0).split(u'|');
        QCOMPARE(words.size(), 3);
        QVERIFY2(words[0].startsWith(u"·[31mred·xxx"_s), qPrintable(words[0]));
        QVERIFY(words[0].size() <= 250);
        QCOMPARE(words[1], QString());
        QCOMPARE(words[2], u"16384"_s);
    }
};

} // namespace clustd::runner

QTEST_GUILESS_MAIN(clustd::runner::TestNotifyHost)
#include "tst_notify_host.moc"
