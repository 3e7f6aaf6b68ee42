#pragma once

#include "control/access.h"
#include "util/result.h"

#include <QByteArray>
#include <QList>
#include <QMap>
#include <QString>
#include <QUrl>

#include <optional>

/// What `clustd init` is told, and the configuration that follows from it. Thread: any; no I/O.
namespace clustd::provisioning {

struct Member
{
    QString id; ///< Empty: its host's name
    QUrl uri;

    friend bool operator==(const Member &, const Member &) = default;
};

/// "10.0.0.2", "db-2=10.0.0.2:4001", "[2001:db8::2]:3001"; @p usualPort if none is given.
/// Errors: Usage, without a place: the caller knows where it was written.
[[nodiscard]] Result<Member> readMember(const QString &text, int usualPort = control::kUsualPort);

struct NewCluster
{
    QString name; ///< Of the instance; empty: the usual one
    Member self;
    QList<Member> others;
    QString address; ///< "10.0.0.100/24", which moves with the master; empty: none
    QString interface; ///< Where it is added
    bool isOnlyAddress = false; ///< The interface has it already, and no other
    QStringList services; ///< The systemd units behind it
    QMap<QString, QUrl> checks; ///< The health check of each unit that has one
    bool areServicesEverywhere = false; ///< Else on the master alone
    /// The values of the options that driver types declare, by option name. No value is empty.
    QMap<QString, QString> optionValues;
    /// The result of TypeProvisioning::configYamlFromRunningService() for each of these options.
    QMap<QString, QString> detectedKeys;
    QStringList preferred; ///< Machines that should be master, the best first
    QString stateDir; ///< Empty: beside the file
    QByteArray secret;
};

/// Whether @p unit is a service, and so has processes. A name without a type is that of a service.
[[nodiscard]] bool isServiceUnit(const QString &unit);

/// Why its machines cannot form a cluster, or nothing.
[[nodiscard]] std::optional<Error> conflictIn(const NewCluster &cluster);

/// One configuration for every machine.
[[nodiscard]] QByteArray configTextOf(const NewCluster &cluster);

} // namespace clustd::provisioning
