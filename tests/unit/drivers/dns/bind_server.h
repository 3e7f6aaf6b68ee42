#pragma once

#include "support/free_ports.h"

#include <QFile>
#include <QProcess>
#include <QStandardPaths>
#include <QTemporaryDir>
#include <QTest>

namespace clustd::test {

/// A BIND of the test's own on loopback: the primary server of example.com, which takes updates
/// that the key `clustd` signs.
class BindServer
{
public:
    [[nodiscard]] static bool isInstalled()
    {
        return QFile::exists(QStringLiteral("/usr/sbin/named"))
            && !QStandardPaths::findExecutable(QStringLiteral("nsupdate")).isEmpty()
            && !QStandardPaths::findExecutable(QStringLiteral("dig")).isEmpty();
    }

    BindServer()
    {
        const bool isWritten = write(QStringLiteral("clustd.key"), key("clustd", kSecret))
            && write(QStringLiteral("stranger.key"), key("stranger", kSecret))
            && write(QStringLiteral("forged.key"), key("clustd", "Zm9yZ2Vk" + kSecret.mid(8)))
            && write(QStringLiteral("zone"),
                "$TTL 60\n@ IN SOA ns hostmaster 1 60 60 60 60\n@ IN NS ns\nns IN A 127.0.0.1\n"
                "mail IN MX 10 ns\n*.wild IN A 203.0.113.99\n*.wild IN AAAA 2001:db8::99\n");
        m_isReady = isWritten && start();
    }
    ~BindServer() { stop(); }
    BindServer(const BindServer &) = delete;
    BindServer &operator=(const BindServer &) = delete;

    [[nodiscard]] bool isReady() const { return m_isReady; }
    [[nodiscard]] QString log() const { return QString::fromUtf8(m_log); }
    [[nodiscard]] QByteArray address() const { return "127.0.0.1:" + QByteArray::number(m_port); }
    [[nodiscard]] QByteArray path(const QString &name) const
    {
        return m_folder.filePath(name).toUtf8();
    }

    void stop()
    {
        m_named.kill();
        m_named.waitForFinished(10000);
    }

    /// "A 203.0.113.10 60", sorted: what it says of @p name to anybody.
    [[nodiscard]] QStringList rows(const QString &name = QStringLiteral("www.example.com")) const
    {
        QStringList result;
        for (const char *type : {"A", "AAAA", "CNAME", "MX"}) {
            QProcess dig;
            dig.start(QStringLiteral("dig"),
                {QStringLiteral("-r"), QStringLiteral("@127.0.0.1"), QStringLiteral("-p"),
                    QString::number(m_port), name, QLatin1StringView(type),
                    QStringLiteral("+noall"), QStringLiteral("+answer")});
            dig.waitForFinished(10000);
            const QStringList lines
                = QString::fromUtf8(dig.readAll()).split(u'\n', Qt::SkipEmptyParts);
            for (const QString &line : lines) {
                const QStringList words = line.simplified().split(u' ');
                if (words.value(3) == QLatin1StringView(type))
                    result += QStringLiteral("%1 %2 %3").arg(words[3], words[4], words[1]);
            }
        }
        return result;
    }
    /// As an administrator would, by hand.
    [[nodiscard]] bool update(const QByteArray &orders) const
    {
        QProcess nsupdate;
        nsupdate.start(QStringLiteral("nsupdate"),
            {QStringLiteral("-k"), m_folder.filePath(QStringLiteral("clustd.key"))});
        nsupdate.write("server 127.0.0.1 " + QByteArray::number(m_port) + '\n' + orders + "send\n");
        nsupdate.closeWriteChannel();
        return nsupdate.waitForFinished(10000) && nsupdate.exitCode() == 0;
    }

private:
    static inline const QByteArray kSecret = "c2VjcmV0LW9mLXRoZS10ZXN0LW9mLWNsdXN0ZC0xMjM=";

    static QByteArray key(const QByteArray &name, const QByteArray &secret)
    {
        return "key \"" + name + "\" {\n\talgorithm hmac-sha256;\n\tsecret \"" + secret
            + "\";\n};\n";
    }
    [[nodiscard]] bool write(const QString &name, const QByteArray &text) const
    {
        QFile file(m_folder.filePath(name));
        return file.open(QIODevice::WriteOnly) && file.write(text) == text.size();
    }
    bool start()
    {
        m_port = freePort();
        const QByteArray folder = m_folder.path().toUtf8();
        if (!write(QStringLiteral("named.conf"),
                "include \"" + folder + "/clustd.key\";\noptions { directory \"" + folder
                    + "\"; listen-on port " + QByteArray::number(m_port)
                    + " { 127.0.0.1; }; listen-on-v6 { none; }; pid-file none; session-keyfile "
                      "none; "
                      "recursion no; dnssec-validation no; };\ncontrols { };\n"
                      "zone \"example.com\" { type primary; file \"zone\"; "
                      "update-policy { grant clustd zonesub ANY; }; };\n"))
            return false;
        m_named.setProcessChannelMode(QProcess::MergedChannels);
        m_named.start(QStringLiteral("/usr/sbin/named"),
            {QStringLiteral("-g"), QStringLiteral("-n"), QStringLiteral("1"), QStringLiteral("-c"),
                m_folder.filePath(QStringLiteral("named.conf"))});
        return QTest::qWaitFor(
                   [this] {
                       m_log += m_named.readAll();
                       return m_log.contains(" running\n")
                           || m_named.state() == QProcess::NotRunning;
                   },
                   30000)
            && m_named.state() == QProcess::Running;
    }

    QTemporaryDir m_folder;
    QProcess m_named;
    QByteArray m_log;
    quint16 m_port = 0;
    bool m_isReady = false;
};

} // namespace clustd::test
