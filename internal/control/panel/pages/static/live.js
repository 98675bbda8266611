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

  // The least time between two polls, in milliseconds: of a hidden tab, after a failure, and of an error page.
  const hiddenPause = 5000, failurePause = 1000, reloadPause = 3000;
  const pollTimeout = 10000;

  const showConnection = (isLost) => {
    const sign = document.getElementById("live");
    sign.textContent = isLost ? body.dataset.lost : body.dataset.liveSign;
    sign.classList.toggle("lost", isLost);
  };

  // poll applies the changes of the page, and returns the time until the next poll. It returns
  // undefined if the browser leaves the page.
  const poll = async (address) => {
    const answer = await fetch(address, { signal: AbortSignal.timeout(pollTimeout) });
    if (answer.status === 401) {
      location.assign(`/login?back=${encodeURIComponent(location.pathname + location.search)}`);
      return undefined;
    }
    if (!answer.ok) throw new Error(answer.statusText);
    const update = await answer.json();
    if ("reloads" in body.dataset && !update.isOutage) {
      location.reload();
      return undefined;
    }
    address.searchParams.set("has", update.version);
    update.parts?.forEach(replace);
    filters();
    showConnection(false);
    return update.nextMilliseconds;
  };

  // wait ends after a time, or when the user switches to or from the tab.
  const wait = (milliseconds) => new Promise((resolve) => {
    setTimeout(resolve, document.hidden ? Math.max(milliseconds, hiddenPause) : milliseconds);
    document.onvisibilitychange = resolve;
  });

  // follow keeps the page up to date. It uses short requests instead of a stream, because a browser
  // opens at most six connections to a host for all its tabs.
  const follow = async (address) => {
    addEventListener("pageshow", (event) => { if (event.persisted) location.reload(); });
    for (let pause = ("reloads" in body.dataset) ? reloadPause : 0; pause !== undefined;) {
      await wait(pause);
      pause = await poll(address).catch(() => {
        showConnection(true);
        return failurePause;
      });
    }
  };

  // pair copies the value of a slider to its number field, and the other way round.
  const pair = (input) => { document.getElementById(input.dataset.pair).value = input.value; };

  times(document);
  document.addEventListener("input", (event) => {
    if (event.target.matches("input[data-filter]")) filter(event.target);
    if (event.target.matches("input[data-pair]")) pair(event.target);
  });
  if (body.dataset.live) follow(new URL(body.dataset.live, location.href));
})();
