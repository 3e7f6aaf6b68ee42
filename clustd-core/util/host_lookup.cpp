#include "util/host_lookup.h"

#include "util/threads.h"

#include <QFutureWatcher>
#include <QPromise>
#include <QTimer>

#include <map>
#include <mutex>
#include <utility>

namespace clustd {

using namespace std::chrono_literals;

namespace {

constexpr auto kLookupLifetime = 60s;
/// A new daemon must reach its peers before the lease ends, even if the resolver is silent.
constexpr auto kLookupPatience = 100ms;

struct KnownHost
{
    QHostInfo last;
    QDeadlineTimer expiry;
    QFuture<QHostInfo> lookup;
};

std::mutex knownHostsMutex;

/// The caller holds the mutex.
KnownHost &knownHost(const QString &name)
{
    static std::map<QString, KnownHost> hosts;
    return hosts[name];
}

QFuture<QHostInfo> startLookup(const QString &name)
{
    const auto promise = std::make_shared<QPromise<QHostInfo>>();
    ThreadPool::shared().start([promise, name] {
        promise->start();
        const QHostInfo found = QHostInfo::fromName(name);
        const std::lock_guard lock(knownHostsMutex);
        if (!found.addresses().isEmpty()) {
            knownHost(name).last = found;
            knownHost(name).expiry.setRemainingTime(kLookupLifetime);
        }
        promise->addResult(found);
        promise->finish();
    });
    return promise->future();
}

} // namespace

void lookUpHost(const QString &name, LastAddresses fallback, QObject *context,
    const std::function<void(const QHostInfo &)> &done)
{
    const std::lock_guard lock(knownHostsMutex);
    KnownHost &host = knownHost(name);
    if (const QHostAddress literal(name); !literal.isNull()) {
        host.last.setAddresses({literal});
        host.expiry = QDeadlineTimer::Forever;
    }
    if (!host.expiry.hasExpired())
        return QTimer::singleShot(0, context, [done, last = host.last] { done(last); });
    if (host.lookup.isFinished())
        host.lookup = startLookup(name);

    auto *watcher = new QFutureWatcher<QHostInfo>(context);
    const auto answer
        = [watcher, pending = std::make_shared<bool>(true), done](const QHostInfo &info) {
              watcher->deleteLater();
              if (std::exchange(*pending, false))
                  done(info);
          };
    const bool isKnown = !host.last.addresses().isEmpty();
    const bool prefersLast = isKnown && fallback == LastAddresses::WithoutAnswer;
    QObject::connect(watcher, &QFutureWatcherBase::finished, watcher, [=, last = host.last] {
        answer(prefersLast && watcher->result().addresses().isEmpty() ? last : watcher->result());
    });
    QTimer::singleShot(kLookupPatience, watcher, [=, last = host.last] {
        if (prefersLast || (isKnown && !watcher->isStarted()))
            answer(last);
    });
    watcher->setFuture(host.lookup);
}

QString lastAddressesOf(const QString &name)
{
    const std::lock_guard lock(knownHostsMutex);
    QStringList texts;
    for (const QHostAddress &address : knownHost(name).last.addresses())
        texts += address.toString();
    texts.sort();
    return texts.join(u' ');
}

void restoreLastAddresses(const QString &name, const QString &addresses)
{
    QList<QHostAddress> parsed;
    for (const QString &text : addresses.split(u' '))
        parsed += QHostAddress(text);
    parsed.removeAll(QHostAddress());
    const std::lock_guard lock(knownHostsMutex);
    if (KnownHost &host = knownHost(name); host.last.addresses().isEmpty())
        host.last.setAddresses(parsed);
}

} // namespace clustd
