#pragma once

#include "drivers/container/container.h"

namespace clustd::drivers {

/// Reads the file `config.v2.json` that Docker keeps for each container. This needs no answer from
/// Docker, so a fence can find a container that was created after the driver's last list.
class ContainerRecords
{
public:
    /// @param path a file in any container's directory. It is ignored if it has no record beside
    /// it.
    void locate(const QString &path);
    void selectContainer(const QString &name);
    /// Selects the project's containers that have one of the services or come from the directory.
    void selectProject(
        const QString &name, const QString &directory, const QSet<QString> &services);
    [[nodiscard]] bool isUsable() const { return !m_directory.isEmpty() && !m_pattern.isEmpty(); }

    /// Returns the ID and PID of each selected container that runs. The PID may be outdated.
    [[nodiscard]] QMap<QString, pid_t> running() const;
    [[nodiscard]] bool isOneOff(const QString &id) const;
    /// See Container::wasToldToStop. Without the records, the exit code decides.
    [[nodiscard]] bool wasToldToStop(const Container &one) const;
    /// Builds the guard's command. It kills the selected containers that still run, and then has
    /// Docker stop the unlisted ones, or all. If there are none, it does not contact Docker.
    [[nodiscard]] QStringList fenceCommand(const QStringList &listed, bool stopsListed) const;

private:
    [[nodiscard]] QByteArray read(const QString &id) const;

    QString m_directory;
    QString m_pattern; ///< A PCRE that matches the PID in the record of a selected container.
    QByteArray m_projectLabel; ///< The text that marks the project's records; may be empty.
    /// The containers without this label. Labels never change, so running() reads them only once.
    mutable QSet<QString> m_foreignIds;
};

} // namespace clustd::drivers
