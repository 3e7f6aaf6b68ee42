#pragma once

#include <QMultiMap>
#include <QStringList>

namespace clustd::drivers {

/// What `systemctl show` prints about a service that may run a PostgreSQL server.
///
/// Thread: any. Errors: none.
class UnitDefinition
{
public:
    /// The option of `systemctl show` that selects the properties for parseAll().
    [[nodiscard]] static QString propertiesOption();
    /// Omits units that are masked or do not exist.
    [[nodiscard]] static QList<UnitDefinition> parseAll(const QString &output);

    [[nodiscard]] QString value(const QString &property) const { return m_values.value(property); }
    [[nodiscard]] QString name() const { return value(QStringLiteral("Id")); }
    [[nodiscard]] bool isEnabled() const;
    /// The directory in which the unit starts a server. It is empty for any other service, even one
    /// that uses PGDATA, and for a script that chooses the directory itself.
    [[nodiscard]] QString dataDirectory() const;

private:
    [[nodiscard]] QMap<QString, QString> readEnvironment() const;

    QMultiMap<QString, QString> m_values;
};

} // namespace clustd::drivers
