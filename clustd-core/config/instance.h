#pragma once

#include <QList>
#include <QString>

#include <optional>

namespace clustd::config {

/// One of several clustd instances on a machine, named after its configuration file. The instance
/// `db` has /etc/clustd/db.yml and the unit clustd@db.service. The default instance is `config`,
/// with /etc/clustd/config.yml and clustd.service.
class Instance
{
public:
    Instance() = default;
    /// @param name the name of the instance, for which isName() must return true
    explicit Instance(QString name)
        : m_name(std::move(name))
    {
    }
    /// Returns the instance whose configuration file is @p file. Returns nothing if the file is in
    /// a non-standard location, because no systemd unit or directory is named after such a file.
    [[nodiscard]] static std::optional<Instance> ofFile(const QString &file);
    /// All instances that have a configuration file on this machine: the default instance first,
    /// then the others by name.
    [[nodiscard]] static QList<Instance> all();

    [[nodiscard]] const QString &name() const { return m_name; }
    /// Whether this is the default instance, which uses /etc/clustd/config.yml.
    [[nodiscard]] bool isUsual() const { return *this == Instance(); }
    [[nodiscard]] QString file() const;
    [[nodiscard]] QString systemdUnitName() const;
    /// The command-line option that selects this instance, such as " -i db". Empty for the default
    /// instance.
    [[nodiscard]] QString option() const;
    [[nodiscard]] QString stateFolder() const; ///< The state directory, under /var/lib.
    /// The runtime directory under /run, as set in the systemd unit.
    [[nodiscard]] QString runtimeFolder() const;

    friend bool operator==(const Instance &, const Instance &) = default;

private:
    QString m_name = QStringLiteral("config");
};

} // namespace clustd::config
