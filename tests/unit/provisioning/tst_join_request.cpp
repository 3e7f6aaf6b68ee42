// Does a joining machine accept only a configuration that was sealed for its own request?

#include "crypto/cluster_secret.h"
#include "provisioning/join_request.h"

#include <QCborArray>
#include <QTemporaryDir>
#include <QTest>

using namespace clustd;
using namespace clustd::provisioning;
using namespace Qt::Literals::StringLiterals;

class TestJoinRequest : public QObject
{
    Q_OBJECT

    const runner::JoinKey m_key = runner::JoinKey::generate();
    const QByteArray m_yaml = "cluster: {name: web}\n";
    QByteArray m_token;

    [[nodiscard]] QCborMap sealedReply(const QStringList &lines) const
    {
        return {{u"config"_s, QString::fromUtf8(m_yaml)},
            {u"admissions"_s, QCborArray::fromStringList(lines)},
            {u"seal"_s, QString::fromLatin1(m_key.signJoinConfig(m_yaml, lines))}};
    }

    /// Asks as a new machine, and returns the configuration or the reason for its refusal.
    /// @param inviter creates the reply from the line that holds the machine's nonce
    [[nodiscard]] QString join(const std::function<QCborMap(const QString &)> &inviter) const
    {
        const QTemporaryDir directory;
        const Result<JoinRequest> request = JoinRequest::read(u"127.0.0.1"_s,
            QString::fromLatin1(m_token + ',' + m_key.text()), directory.filePath(u"config.yml"_s),
            [&inviter](const crypto::Credentials &, const QUrl &, const QCborMap &params) {
                return inviter(
                    runner::formatNonceForJoinReply(params.value(u"nonce"_s).toString()));
            });
        if (!request)
            return request.error().text();
        const auto answer = request->ask(u"cm-2"_s);
        return answer ? QString::fromUtf8(answer->yaml) : answer.error().message;
    }

private Q_SLOTS:
    void initTestCase()
    {
        const auto keys = crypto::keysOf("the secret of this test, which is long enough", "web");
        QVERIFY(keys);
        const auto credentials = keys->credentialsFor(crypto::PeerRole::Joiner, "invited");
        QVERIFY(credentials);
        m_token = crypto::makeToken(*credentials);
    }

    void aReplyForAnotherMachineIsRefused()
    {
        QCborMap recorded;
        QCOMPARE(join([&](const QString &nonce) { return recorded = sealedReply({nonce}); }),
            QString::fromUtf8(m_yaml));
        const QString refusal = join([&](const QString &) { return recorded; });
        QVERIFY2(refusal.contains(u"does not match this request"_s), qPrintable(refusal));
    }

    void aNonceOutsideTheSealIsRefused()
    {
        const QString refusal = join([this](const QString &nonce) {
            QCborMap reply = sealedReply({});
            reply[u"admissions"_s] = QCborArray{nonce};
            return reply;
        });
        QVERIFY2(refusal.contains(u"could not be verified with this token"_s), qPrintable(refusal));
    }

    void aTokenWithoutTheJoinKeyIsRefused()
    {
        const Result<JoinRequest> request
            = JoinRequest::read(u"127.0.0.1"_s, QString::fromLatin1(m_token), u"config.yml"_s, {});
        QVERIFY(!request);
        QCOMPARE(request.error().what, u"this is not a complete token"_s);
    }
};

QTEST_GUILESS_MAIN(TestJoinRequest)
#include "tst_join_request.moc"
