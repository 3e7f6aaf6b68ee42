#include "tables/driver_card.h"

#include "common/service_words.h"
#include "common/theme.h"
#include "control/status_text.h"
#include "model/event_store.h"
#include "views/common/theme.h"

#include <QEvent>
#include <QGridLayout>
#include <QLabel>
#include <QPainter>

namespace clustd::monitor {

using namespace Qt::Literals::StringLiterals;
using control::DriverRow;

namespace {

constexpr qsizetype kDetailMax = 400; ///< The tool tip has the rest

struct DriverLook
{
    Tone tone = Tone::Muted;
    QString sign;
};

DriverLook lookOf(const DriverRow &row, bool isCalm, bool isReady)
{
    if (row.state == u"failed")
        return {Tone::Bad, u"cross"_s};
    if (!row.healthy)
        return {Tone::Bad, u"warning"_s};
    if (row.copy)
        return {Tone::Accent, u"clock"_s};
    if (row.isLate || !isReady)
        return {Tone::Warning, u"warning"_s};
    if (row.isUp())
        return {Tone::Good, u"check"_s};
    if (row.state == u"stopped")
        return {isCalm ? Tone::Off : Tone::Warning, u"pause"_s};
    return {Tone::Accent, u"clock"_s};
}

} // namespace

DriverCard::DriverCard(QWidget *parent)
    : QFrame(parent)
{
    const int em = fontMetrics().height();
    auto *grid = new QGridLayout(this);
    grid->setContentsMargins(em * 6 / 10, em * 4 / 10, em * 6 / 10, em * 4 / 10);
    grid->setHorizontalSpacing(em * 4 / 10);
    grid->setVerticalSpacing(em * 2 / 10);
    m_badge = new QLabel;
    m_name = new QLabel;
    m_name->setTextFormat(Qt::RichText);
    m_name->setTextInteractionFlags(Qt::TextSelectableByMouse);
    m_sign = new QLabel;
    m_state = new QLabel;
    m_state->setTextFormat(Qt::PlainText);
    m_detail = new QLabel;
    m_detail->setTextFormat(Qt::PlainText);
    m_detail->setWordWrap(true);
    m_detail->setTextInteractionFlags(Qt::TextSelectableByMouse);
    grid->addWidget(m_badge, 0, 0);
    grid->addWidget(m_name, 0, 1);
    grid->addWidget(m_sign, 0, 2);
    grid->addWidget(m_state, 0, 3);
    grid->addWidget(m_detail, 1, 1, 1, 3);
    grid->setColumnStretch(1, 1);
    // A long name gives way to the state.
    m_name->setMinimumWidth(em * 3);
    m_name->setSizePolicy(QSizePolicy::Ignored, QSizePolicy::Preferred);
}

void DriverCard::setDriver(int number, const DriverRow &row, bool isCalm, bool isReady)
{
    if (number == m_number && row == m_row && isCalm == m_isCalm && isReady == m_isReady)
        return;
    m_number = number;
    m_row = row;
    m_isCalm = isCalm;
    m_isReady = isReady;
    refresh();
}

void DriverCard::refresh()
{
    const int em = fontMetrics().height();
    const double ratio = devicePixelRatioF();
    const DriverLook look = lookOf(m_row, m_isCalm, m_isReady);
    const int size = em * 5 / 4;
    QPixmap badge(QSize(size, size) * ratio);
    badge.setDevicePixelRatio(ratio);
    badge.fill(Qt::transparent);
    QPainter painter(&badge);
    painter.setRenderHint(QPainter::Antialiasing);
    painter.setPen(QPen(toneColor(Tone::Muted, palette()), 1.2));
    painter.drawEllipse(QRectF(1, 1, size - 2, size - 2));
    painter.setFont(scaledFont(font(), 0.8));
    painter.setPen(toneColor(Tone::Text, palette()));
    painter.drawText(QRectF(0, 0, size, size), Qt::AlignCenter, QString::number(m_number));
    painter.end();
    m_badge->setPixmap(badge);

    m_name->setText(
        u"<b>%1</b> <span style=\"color:%2\">%3</span>"_s.arg(printable(m_row.name).toHtmlEscaped(),
            toneColor(Tone::Muted, palette()).name(), printable(m_row.type).toHtmlEscaped()));
    m_name->setToolTip(plainTip(u"%1 (%2)"_s.arg(printable(m_row.name), printable(m_row.type))));
    m_sign->setPixmap(icon(look.sign, look.tone, palette(), em * 9 / 10, ratio));
    const QString state = printable(driverWord(m_row.state));
    if (!m_row.healthy && m_row.state != u"suspended")
        m_state->setText(tr("%1, unhealthy").arg(state));
    else
        m_state->setText(m_isReady ? state : tr("not ready"));
    setTextColor(m_state, toneColor(look.tone, palette()));
    const QString detail = m_row.copy && m_row.healthy ? ServiceWords::dataRole({}, m_row)
        : m_row.detail.isEmpty()                       ? control::lagText(m_row)
                                 : control::withOutput(m_row.detail, m_row.output);
    m_detail->setText(wrappable(shortened(detail, kDetailMax)));
    m_detail->setToolTip(detail.size() > kDetailMax
            ? u"<p>%1</p>"_s.arg(wrappable(detail).toHtmlEscaped())
            : QString());
    m_detail->setHidden(detail.isEmpty());
    setTextColor(m_detail, toneColor(m_row.healthy ? Tone::Muted : Tone::Bad, palette()));
    setAccessibleName(
        tr("Driver %1: %2, %3").arg(m_number).arg(printable(m_row.name), m_state->text()));
}

void DriverCard::changeEvent(QEvent *event)
{
    QFrame::changeEvent(event);
    if ((event->type() == QEvent::PaletteChange || event->type() == QEvent::FontChange)
        && m_number > 0)
        refresh();
}

void DriverCard::paintEvent(QPaintEvent *)
{
    QPainter painter(this);
    painter.setRenderHint(QPainter::Antialiasing);
    const bool isBad = m_row.state == u"failed" || !m_row.healthy;
    painter.setPen(QPen(toneColor(isBad ? Tone::Bad : Tone::Line, palette()), 1));
    painter.setBrush(isBad ? toneWash(Tone::Bad, palette()) : toneColor(Tone::Surface, palette()));
    const double radius = fontMetrics().height() * 0.35;
    painter.drawRoundedRect(QRectF(rect()).adjusted(0.5, 0.5, -0.5, -0.5), radius, radius);
}

} // namespace clustd::monitor
