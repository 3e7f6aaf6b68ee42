#include "control/majority_finder.h"

#include "control/verdict.h"

#include <algorithm>
#include <utility>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::size_t kAtOnce = 5;

} // namespace

MajorityFinder::MajorityFinder(
    std::vector<crypto::Credentials> who, QString software, QObject *parent)
    : QObject(parent)
    , m_who(std::move(who))
    , m_software(std::move(software))
{
}

MajorityFinder::~MajorityFinder() = default;

bool MajorityFinder::isClear(const ClusterStatus &view)
{
    return view.master && hasQuorum(view) && !isMasterLost(view);
}

void MajorityFinder::look(std::vector<QUrl> others)
{
    stop();
    m_others = std::move(others);
    m_left = m_who.empty() ? 0 : m_others.size(); // Whoever has no secret may only ask here.
    for (std::size_t i = 0; i < std::max<std::size_t>(1, std::min(kAtOnce, m_others.size())); ++i)
        askNext();
}

void MajorityFinder::stop()
{
    m_left = 0;
    while (!m_asked.empty())
        drop(m_asked.back().get());
}

void MajorityFinder::askNext()
{
    if (m_left == 0) {
        if (m_asked.empty())
            QMetaObject::invokeMethod(this, &MajorityFinder::exhausted, Qt::QueuedConnection);
        return;
    }
    --m_left;
    ControlClient::Setup setup;
    setup.uris.push_back(m_others[m_next++ % m_others.size()]);
    setup.software = m_software;
    for (const crypto::Credentials &one : m_who)
        setup.credentials.push_back(one.clone());
    ControlClient *client
        = m_asked.emplace_back(std::make_unique<ControlClient>(std::move(setup))).get();
    connect(
        client, &ControlClient::clusterChanged, this, [this, client](const ClusterStatus &view) {
            if (isClear(view)) {
                const QUrl where = client->uri();
                const ClusterStatus kept = view;
                stop();
                Q_EMIT found(where, kept);
                return;
            }
            const QUrl where = client->uri();
            drop(client);
            askNext();
            Q_EMIT answered(where);
        });
    connect(client, &ControlClient::down, this, [this, client] {
        drop(client);
        askNext();
    });
    client->subscribe();
    client->open();
}

/// Also from within one of its signals.
void MajorityFinder::drop(const ControlClient *client)
{
    const auto it = std::find_if(m_asked.begin(), m_asked.end(),
        [client](const std::unique_ptr<ControlClient> &one) { return one.get() == client; });
    if (it == m_asked.end())
        return;
    ControlClient *gone = it->release();
    m_asked.erase(it);
    gone->disconnect(this);
    gone->close();
    gone->deleteLater();
}

std::vector<QUrl> addressesOf(const ClusterStatus &status)
{
    std::vector<QUrl> addresses;
    for (const NodeRow &node : status.nodes) {
        const QUrl uri(node.uri, QUrl::StrictMode);
        if (uri.isValid() && uri.scheme() == u"ws" && !uri.host().isEmpty() && uri.port() > 0)
            addresses.push_back(uri);
    }
    return addresses;
}

} // namespace clustd::control
