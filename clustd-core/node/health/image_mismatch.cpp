#include "node/health/image_mismatch.h"

#include "drivers/contract/image_report.h"
#include "util/shell_quoted.h"

#include <algorithm>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

QString imageTagOf(const drivers::ServiceImage &image)
{
    const QString tag = image.name.section(u'/', -1).section(u':', 1);
    return tag.isEmpty() ? u"latest"_s : tag;
}

/// Images that each machine builds for itself always differ, so only their tags are compared.
bool isOtherImageVersion(const drivers::ServiceImage &own, const drivers::ServiceImage &other)
{
    if (own.driver != other.driver || own.service != other.service
        || (!own.content.isEmpty() && own.content == other.content))
        return false;
    if (own.digests.isEmpty() || other.digests.isEmpty())
        return imageTagOf(own) != imageTagOf(other);
    return std::ranges::find_first_of(own.digests, other.digests) == own.digests.end();
}

control::AlarmMessage describeDriverImages(
    const drivers::ImageReport &report, const std::vector<drivers::ServiceImage> &masterImages)
{
    QString driver;
    QStringList facts;
    QStringList commands;
    bool needsFiles = false;
    for (const QString &line : report.images) {
        const auto own = drivers::ServiceImage::fromLine(line);
        const auto other = std::ranges::find_if(
            masterImages, [&own](const auto &image) { return isOtherImageVersion(own, image); });
        if (other == masterImages.end())
            continue;
        driver = own.driver;
        if (own.name == other->name) {
            facts += u"the image %1 differs from the master's"_s.arg(own.name);
            commands += u"docker pull "_s + shellQuoted(own.name);
        } else {
            facts += u"the image %1 differs from the master's %2"_s.arg(own.name, other->name);
            needsFiles = !report.renewalCommand.isEmpty();
        }
    }
    if (facts.isEmpty())
        return {};
    facts.removeDuplicates();
    commands.removeDuplicates();
    commands += report.renewalCommand;
    return {u"%1: %2"_s.arg(driver, facts.join(u", "_s)),
        u"update the master if it is behind, or else %1%2"_s.arg(
            needsFiles ? u"copy its files and "_s : QString(),
            drivers::renewalAdvice(
                report.renewalCommand.isEmpty() ? QString() : commands.join(u" && "_s)))};
}

} // namespace

control::AlarmMessage describeImageMismatch(
    const std::vector<control::DriverRow> &rows, const QStringList &masterImages)
{
    std::vector<drivers::ServiceImage> parsed(std::size_t(masterImages.size()));
    std::ranges::transform(masterImages, parsed.begin(), &drivers::ServiceImage::fromLine);
    QList<control::AlarmMessage> texts;
    for (const drivers::ImageReport &report : drivers::imageReportsOf(rows)) {
        if (const control::AlarmMessage one = describeDriverImages(report, parsed); !one.isEmpty())
            texts += one;
    }
    return control::AlarmMessage::join(texts);
}

} // namespace clustd::node
