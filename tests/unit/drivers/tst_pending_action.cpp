// Is an action answered once, in time, and never by what was meant for another one?

#include "drivers/contract/pending_action.h"
#include "support/due_work.h"

#include <QTest>
#include <QThread>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class TestPendingAction : public QObject
{
    Q_OBJECT

    struct Asked
    {
        QObject owner;
        PendingAction action{&owner};
        QStringList answers;

        void begin(const QString &name)
        {
            action.begin([this, name](const Outcome &outcome) {
                answers += name + (outcome.isOk ? u" ok"_s : u' ' + outcome.why);
            });
        }
    };

private Q_SLOTS:
    void answersOnce()
    {
        Asked a;
        a.action.answer(Outcome::ok()); // Nobody has asked.
        a.begin(u"start"_s);
        QVERIFY(a.action.isOn());
        a.action.answer(Outcome::ok());
        a.action.answer(Outcome::failed(u"late"_s));
        QVERIFY(!a.action.isOn());
        QCOMPARE(a.answers, QStringList{u"start ok"_s});
    }

    void whatWasMeantForAnEarlierOneIsDropped()
    {
        Asked a;
        a.begin(u"start"_s);
        a.action.answerLater(Outcome::failed(u"was interrupted"_s));
        const auto goOn = a.action.whileOn([&a](int) { a.answers += u"gone on"_s; });
        goOn(1);
        a.begin(u"stop"_s);
        goOn(2);
        test::finishDueWork();
        QCOMPARE(a.answers, QStringList{u"gone on"_s});
        a.action.answerLater(Outcome::ok());
        QTRY_COMPARE(a.answers.size(), 2);
        QCOMPARE(a.answers.last(), u"stop ok"_s);
    }

    void hasATimeLimit()
    {
        Asked a;
        const auto late = [&a] { a.action.answer(Outcome::failed(u"too late"_s)); };
        a.begin(u"start"_s);
        a.action.limit(0ms, late);
        QTRY_COMPARE(a.answers, QStringList{u"start too late"_s});
        a.begin(u"stop"_s);
        a.action.limit(0ms, late);
        a.action.answer(Outcome::ok());
        test::finishDueWork();
        QCOMPARE(a.answers.size(), 2);
    }

    /// Drivers are made in one thread and work in another.
    void goesAlongToAnotherThread()
    {
        QThread thread;
        QObject owner;
        PendingAction action(&owner);
        owner.moveToThread(&thread);
        thread.start();
        std::atomic<QThread *> answeredIn = nullptr;
        QMetaObject::invokeMethod(&owner, [&] {
            action.begin([&](const Outcome &) { answeredIn = QThread::currentThread(); });
            action.answerLater(Outcome::ok());
        });
        QTRY_COMPARE(answeredIn.load(), &thread);
        QMetaObject::invokeMethod(
            &owner, [&] { owner.moveToThread(QCoreApplication::instance()->thread()); },
            Qt::BlockingQueuedConnection);
        thread.quit();
        QVERIFY(thread.wait(10'000));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestPendingAction)
#include "tst_pending_action.moc"
