#pragma once

#include "control/control_api.h"

#include <QStringList>

#include <vector>

/// The images of a driver's containers, which the daemon compares with the master's.
namespace clustd::drivers {

/// The image from which the containers of one service were created.
struct ServiceImage
{
    QString driver;
    QString service;
    QString name; ///< For example "nginx:1.27".
    /// A hash of the image's layers, creation time, variables and command. Unlike the image's ID,
    /// it is the same in both of Docker's image stores.
    QString content;
    /// The registry's digests, which are the same on all architectures. Empty unless it was pulled.
    QStringList digests;

    [[nodiscard]] QString toLine() const
    {
        return (QStringList{driver, service, name, content} + digests).join(u'\t');
    }
    [[nodiscard]] static ServiceImage fromLine(const QString &line)
    {
        const QStringList words = line.split(u'\t');
        return {words.value(0), words.value(1), words.value(2), words.value(3), words.mid(4)};
    }
};

struct ImageReport
{
    /// The shell command that creates the containers again; empty for a single container.
    QString renewalCommand;
    QStringList images; ///< See ServiceImage::toLine().
};

inline QString renewalAdvice(const QString &command)
{
    return command.isEmpty()
        ? QStringLiteral("create the container again with the new image and its original options")
        : QStringLiteral("run '%1' on this machine while it is a follower").arg(command);
}

/// Returns the reports of the healthy drivers among @p rows.
inline std::vector<ImageReport> imageReportsOf(const std::vector<control::DriverRow> &rows)
{
    std::vector<ImageReport> reports;
    for (const control::DriverRow &row : rows) {
        if (row.healthy && !row.reports.images.isEmpty())
            reports.push_back({row.reports.imageRenewalCommand, row.reports.images});
    }
    return reports;
}

} // namespace clustd::drivers
