#pragma once

#include <QMap>
#include <QString>
#include <QStringList>

namespace clustd::drivers {

/// What the configuration files of a PostgreSQL server set: postgresql.conf with all that it
/// includes, then postgresql.auto.conf. As with the server, the last value of a name counts.
///
/// Thread: any. Errors: a file that cannot be read sets nothing; see refusal().
class ServerConfig
{
public:
    /// @param file postgresql.conf, absolute
    explicit ServerConfig(const QString &file) { read(file, 0); }

    /// Of a file that lies elsewhere, and includes nothing.
    [[nodiscard]] static ServerConfig fromText(const QByteArray &text);

    /// postgresql.auto.conf, which ALTER SYSTEM writes into the data directory.
    void readOwnOf(const QString &dataFolder)
    {
        read(dataFolder + QStringLiteral("/postgresql.auto.conf"), 0);
    }

    /// Why reading stopped at a limit; empty if it did not.
    [[nodiscard]] const QString &refusal() const { return m_refusal; }
    [[nodiscard]] QStringList names() const { return m_values.keys(); }
    [[nodiscard]] bool has(const QString &name) const { return m_values.contains(name); }
    /// Empty: nothing sets it.
    [[nodiscard]] QString value(const QString &name) const { return m_values.value(name); }
    [[nodiscard]] int number(const QString &name, int defaultValue) const;
    /// Set outside of the configuration files, and stronger than they.
    void set(const QString &name, const QString &value) { m_values[name.toLower()] = value; }

private:
    ServerConfig() = default;
    void parse(const QByteArray &text, const QString &file, int depth);
    void read(const QString &file, int depth);
    void include(const QString &directive, const QString &path, int depth);

    QMap<QString, QString> m_values; ///< By names in small letters
    int m_fileCount = 0;
    QString m_refusal;
};

} // namespace clustd::drivers
