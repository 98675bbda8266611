// Pages also work without this script. It adds live updates, times in the user's time zone,
// filters for lists and sliders that move with their number fields.
(() => {
  "use strict";
  const body = document.body;
  const two = (n) => String(n).padStart(2, "0");

  // zone names the user's time zone at a time, as the command does and its flags accept it.
  const zone = (at) => {
    const minutes = Math.abs(at.getTimezoneOffset());
    if (minutes === 0) return "UTC";
    return `${at.getTimezoneOffset() < 0 ? "+" : "-"}${two(Math.floor(minutes / 60))}:${two(minutes % 60)}`;
  };

  // times converts times to the user's time zone.
  const times = (root) => {
    for (const t of root.querySelectorAll("time[datetime]")) {
      const at = new Date(t.dateTime);
      const date = `${at.getFullYear()}-${two(at.getMonth() + 1)}-${two(at.getDate())}`;
      t.textContent = `${date} ${two(at.getHours())}:${two(at.getMinutes())}:${two(at.getSeconds())} ${zone(at)}`;
    }
  };

  const filter = (input) => {
    const words = input.value.toLowerCase().split(/\s+/).filter(Boolean);
    for (const e of document.getElementById(input.dataset.filter)?.children ?? []) {
      e.hidden = !words.every((w) => e.dataset.words.includes(w));
    }
  };
  const filters = () => document.querySelectorAll("input[data-filter]").forEach(filter);

  // replace replaces the element that has the same id as the part. It keeps the user's input, the
  // focus and the scroll position.
  const replace = (part) => {
    const old = document.getElementById(part.id);
    if (!old) return;
    const template = document.createElement("template");
    template.innerHTML = part.html;
    const next = template.content.firstElementChild;
    if (!next) return;
    times(next);
    const focused = old.contains(document.activeElement) ? document.activeElement.id : "";
    for (const input of old.querySelectorAll("input[id]:not([type=hidden])")) {
      const same = next.querySelector(`#${CSS.escape(input.id)}`);
      if (same) same.value = input.value;
    }
    const scrolled = [...old.querySelectorAll(".scroll")].map((e) => e.scrollLeft);
    old.replaceWith(next);
    [...next.querySelectorAll(".scroll")].forEach((e, i) => { e.scrollLeft = scrolled[i] ?? 0; });
    if (focused) document.getElementById(focused)?.focus({ preventScroll: true });
    if (next.dataset.announce && next.dataset.announce !== old.dataset.announce) {
      document.getElementById("announce").textContent = next.dataset.announce;
    }
  };

  // again reconnects after the server has refused the stream. If the user has to sign in again, the
  // request for the page is redirected, and the browser follows the redirect.
  const again = async (address) => {
    const page = await fetch(location.href).catch(() => undefined);
    if (page?.redirected) location.assign(page.url);
    else follow(address);
  };

  const follow = (address) => {
    const sign = document.getElementById("live");
    const stream = new EventSource(address);
    stream.addEventListener("open", () => {
      sign.textContent = body.dataset.liveSign;
      sign.classList.remove("lost");
    });
    stream.addEventListener("error", () => {
      sign.textContent = body.dataset.lost;
      sign.classList.add("lost");
      if (stream.readyState === EventSource.CLOSED) setTimeout(() => again(address), 5000);
    });
    stream.addEventListener("parts", (event) => {
      JSON.parse(event.data).forEach(replace);
      filters();
    });
    addEventListener("pagehide", () => stream.close(), { once: true });
    addEventListener("pageshow", (event) => { if (event.persisted) location.reload(); }, { once: true });
  };

  // pair copies the value of a slider to its number field, and the other way round.
  const pair = (input) => { document.getElementById(input.dataset.pair).value = input.value; };

  times(document);
  document.addEventListener("input", (event) => {
    if (event.target.matches("input[data-filter]")) filter(event.target);
    if (event.target.matches("input[data-pair]")) pair(event.target);
  });
  if (body.dataset.live) follow(body.dataset.live);
})();
