#include "drivers/container/compose_project.h"
#include "drivers/container/docker.h"

#include <QDir>
#include <QRegularExpression>

// What is made before a start: containers, and the networks that they have lost.

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

ChildSpec Docker::makingCommand(Images images, const QStringList &services) const
{
    QStringList arguments{u"up"_s, u"--no-start"_s, u"--no-recreate"_s};
    if (images == Images::AsTheyAre)
        arguments += u"--no-build"_s;
    if (images == Images::AsTheyAre && hasCompose2())
        arguments += u"--pull=never"_s;
    if (!services.isEmpty())
        arguments += QStringList(u"--no-deps"_s) + services;
    return compose(arguments);
}

void Docker::create(Images images, Duration within, const Then &then)
{
    m_judged.clear(); // The project may have got another name.
    order(makingCommand(images, {}), within, [this, within, then](const Result<void> &made) {
        if (made) {
            then(made);
            return;
        }
        // Where all services belong to profiles, Compose 2 calls it a failure to have nothing to
        // do.
        run(compose({u"config"_s}), within, [made, then](const Result<QStringList> &config) {
            const bool isIdle = config && ComposeProject::read(*config).services.isEmpty();
            then(isIdle ? Result<void>() : made);
        });
    });
}

void Docker::describe(const Containers &containers, Duration within, const Described &then)
{
    run(dockerScript(u"docker network ls --no-trunc --format 'network {{.Name}} {{.ID}}' || exit\n"
                     u"[ $# = 0 ] || docker container inspect --format '{{json .}}' \"$@\""_s,
            idsOf(containers)),
        within, [then](const Result<QStringList> &lines) {
            if (lines)
                then(ContainerNeeds::read(*lines));
            else
                then(fail(lines.error()));
        });
}

/// Compose makes a network anew, but leaves the containers with the id of the old one. To make
/// those anew too would lose what was only in the shell of whoever brought them up.
void Docker::rejoin(
    const Containers &containers, Duration within, const std::function<void()> &then)
{
    describe(containers, within, [this, within, then](const Result<QList<ContainerNeeds>> &all) {
        QStringList services;
        QList<ChildSpec> commands;
        for (const ContainerNeeds &one : all.value_or(QList<ContainerNeeds>())) {
            for (const ContainerNeeds::LostNetwork &network : one.lostNetworks) {
                if (!network.isBack && !services.contains(one.service))
                    services += one.service;
                commands += dockerCommand(QStringList{u"network"_s, u"connect"_s} + network.options
                    + QStringList{network.name, one.id});
            }
        }
        if (m_settings.isProject() && !services.isEmpty())
            commands.prepend(makingCommand(Images::AsTheyAre, services));
        tryEach(commands, within, then);
    });
}

void Docker::joinServiceNetworks(const Containers &containers, Duration within,
    const std::function<void(const Result<bool> &)> &then)
{
    run(compose({u"config"_s}), within, [=, this](const Result<QStringList> &config) {
        QStringList misplaced;
        QStringList providers;
        const ComposeProject project = ComposeProject::read(config.value_or(QStringList()));
        for (const ComposeProject::Service &service : project.services) {
            const auto isMisplaced = [&service](const Container &one) {
                return one.service == service.name && !one.isRunning() && one.livesIn.isEmpty();
            };
            if (service.networkOf.isEmpty() || std::ranges::none_of(containers, isMisplaced))
                continue;
            misplaced += service.name;
            providers += service.networkOf;
        }
        if (misplaced.isEmpty())
            return then(false);
        const QStringList recreate{
            u"up"_s, u"--no-start"_s, u"--no-deps"_s, u"--no-build"_s, u"--force-recreate"_s};
        order(compose(QStringList{u"start"_s} + providers), within,
            [=, this](const Result<void> &started) {
                if (!started)
                    return then(fail(started.error()));
                order(compose(recreate + misplaced), within, [then](const Result<void> &made) {
                    then(made ? Result<bool>(true) : fail(made.error()));
                });
            });
    });
}

bool mayHaveServiceNetworks(const QString &folder)
{
    static const QRegularExpression mode(u"network_mode:\\s*[\"']?service:"_s);
    if (hasCompose2())
        return false;
    const QFileInfoList files = QDir(folder).entryInfoList({u"*.y*ml"_s}, QDir::Files);
    return std::any_of(files.begin(), files.end(), [](const QFileInfo &info) {
        QFile file(info.filePath());
        return file.open(QIODevice::ReadOnly)
            && mode.match(QString::fromUtf8(file.readAll())).hasMatch();
    });
}

void Docker::tryEach(
    const QList<ChildSpec> &commands, Duration within, const std::function<void()> &then)
{
    if (commands.isEmpty())
        then();
    else
        order(commands.first(), within, [this, commands, within, then](const Result<void> &) {
            tryEach(commands.mid(1), within, then);
        });
}

} // namespace clustd::drivers
