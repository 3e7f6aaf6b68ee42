// Which members does etcd's list name, and on which hosts?

#include "etcd/members.h"

#include <QJsonDocument>
#include <QTest>

using namespace clustd::etcd;
using namespace Qt::Literals::StringLiterals;

class TestEtcdMembers : public QObject
{
    Q_OBJECT

    static QByteArray memberList();

private Q_SLOTS:
    void aPeerUrlLocatesAMemberUnlessItIsALoopbackOne()
    {
        const std::vector<ListedMember> members
            = membersOf(QJsonDocument::fromJson(memberList()).object());
        QCOMPARE(members.size(), std::size_t(3));
        QCOMPARE(members[0].hosts, QStringList{u"10.0.0.1"_s});
        QCOMPARE(members[1].hosts, QStringList{u"fd00::2"_s});
        QCOMPARE(members[2].name, u"3"_s);
    }
};

QByteArray TestEtcdMembers::memberList()
{
    return R"({"members": [
        {"ID": "1", "name": "a", "peerURLs": ["https://10.0.0.1:2380"],
            "clientURLs": ["https://balancer:2379"]},
        {"ID": "2", "name": "b", "peerURLs": ["http://localhost:2380"],
            "clientURLs": ["http://127.0.0.1:2379", "http://[fd00::2]:2379"]},
        {"ID": "3", "peerURLs": ["http://not-started:2380"]},
        {"ID": "4", "name": "d", "peerURLs": ["http://d:2380"], "isLearner": true}]})";
}

QTEST_APPLESS_MAIN(TestEtcdMembers)
#include "tst_etcd_members.moc"
