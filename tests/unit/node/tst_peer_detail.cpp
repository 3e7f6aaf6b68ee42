// Does a machine read all that another one tells it?

#include "node/state/peer_detail.h"
#include "support/every_field.h"

#include <QCborArray>
#include <QTest>

#include <functional>

using namespace clustd;
using namespace clustd::node;
using namespace Qt::Literals::StringLiterals;

namespace {

const QDateTime kNow = QDateTime::fromMSecsSinceEpoch(1'700'000'000'000, Qt::UTC);

PeerDetail sample()
{
    auto detail = test::filledRow<PeerDetail>();
    detail.links = {test::filledRow<control::LinkRow>()};
    detail.pause = {true, kNow.addSecs(60), Term{3}, 4, u"admin/alice"_s, u"upgrade"_s};
    detail.maintenance = {true, kNow.addSecs(60), u"disk"_s, u"admin/bob"_s};
    detail.maintenance.kind = election::MaintenanceKind::Host;
    detail.accessHash = "12345678";
    detail.notify = notify::Readiness::Ready;
    detail.masterSince = kNow.addSecs(-60);
    return detail;
}

/// What the other machine makes of @p said, said again.
QCborMap repeated(const QCborMap &said)
{
    return toCbor(detailFromCbor(said, u"cm-2"_s, kNow), kNow);
}

/// Calls @p judge with the whole of @p said for each of its values, when this one is another one.
void changeEach(const QCborValue &said, const QString &where,
    const std::function<void(const QCborValue &, const QString &)> &judge)
{
    if (said.isMap()) {
        const QCborMap map = said.toMap();
        for (auto it = map.begin(); it != map.end(); ++it) {
            const QString key = it.key().toString();
            changeEach(
                it.value(), where + u'.' + key, [&](const QCborValue &other, const QString &at) {
                    QCborMap changed = map;
                    changed[key] = other;
                    judge(changed, at);
                });
        }
    } else if (said.isArray()) {
        const QCborArray array = said.toArray();
        for (qsizetype i = 0; i < array.size(); ++i) {
            changeEach(array[i], where, [&](const QCborValue &other, const QString &at) {
                QCborArray changed = array;
                changed[i] = other;
                judge(changed, at);
            });
        }
    } else if (said.isBool()) {
        judge(!said.toBool(), where);
    } else if (said.isInteger()) {
        judge(said.toInteger() + 1, where);
    } else if (said.isByteArray()) {
        judge(said.toByteArray() + 'x', where);
    } else {
        judge(said.toString() + u'x', where);
    }
}

} // namespace

class TestPeerDetail : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void aDriversRowIsSeenWholeOnEveryMachine()
    {
        const PeerDetail said = sample();
        const PeerDetail read = detailFromCbor(toCbor(said, kNow), u"cm-2"_s, kNow);
        QVERIFY(read.drivers.front().copy);
        QVERIFY(read.drivers == said.drivers);
    }

    void whatIsSentIsRead()
    {
        const QCborMap said = toCbor(sample(), kNow);
        const QCborMap heard = repeated(said);
        QCOMPARE(heard, said);
        changeEach(said, {}, [&heard](const QCborValue &changed, const QString &where) {
            QVERIFY2(
                repeated(changed.toMap()) != heard, qPrintable(where + u" is sent, not read"_s));
        });
    }
};

QTEST_APPLESS_MAIN(TestPeerDetail)
#include "tst_peer_detail.moc"
