#include "provisioning/round_trips.h"

#include <QEventLoop>
#include <QTcpSocket>
#include <QTimer>

#include <algorithm>
#include <chrono>
#include <list>

namespace clustd::provisioning {
namespace {

/// Connects to all @p machines at once, and returns how long each successful connection took.
QMap<QUrl, Duration> measureHandshakes(const QList<QUrl> &machines)
{
    constexpr std::chrono::milliseconds kTimeout{1500};
    QMap<QUrl, Duration> times;
    qsizetype pending = machines.size();
    QEventLoop loop;
    std::list<QTcpSocket> sockets;
    for (const QUrl &uri : machines) {
        QTcpSocket *socket = &sockets.emplace_back();
        const auto finish = [&, socket, uri, start = std::chrono::steady_clock::now()] {
            if (socket->state() == QAbstractSocket::ConnectedState)
                times[uri] = std::chrono::duration_cast<Duration>(
                    std::chrono::steady_clock::now() - start);
            socket->disconnect(&loop);
            if (--pending == 0)
                loop.quit();
        };
        QObject::connect(socket, &QTcpSocket::connected, &loop, finish);
        QObject::connect(socket, &QTcpSocket::errorOccurred, &loop, finish);
        socket->connectToHost(uri.host(), quint16(uri.port()));
    }
    QTimer::singleShot(kTimeout, &loop, &QEventLoop::quit);
    if (pending > 0)
        loop.exec();
    return times;
}

} // namespace

QMap<QUrl, Duration> findSlowMachines(const QList<QUrl> &machines, Duration limit)
{
    constexpr int kSamples = 3;
    QMap<QUrl, Duration> slow;
    for (int sample = 0; sample < kSamples; ++sample) {
        const QMap<QUrl, Duration> times = measureHandshakes(sample == 0 ? machines : slow.keys());
        for (auto one = times.begin(); one != times.end(); ++one) {
            if (*one > limit)
                slow.insert(one.key(), std::min(*one, slow.value(one.key(), *one)));
            else
                slow.remove(one.key());
        }
    }
    return slow;
}

} // namespace clustd::provisioning
