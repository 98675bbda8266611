// Keeps the input of a form until the panel has accepted it, so that a link, an ended sign-in or a
// refusal loses nothing. The draft stays in the tab, and signing out deletes it.
(() => {
  "use strict";
  const page = document.body.dataset;
  const isFormResult = "formResult" in page;
  if (isFormResult) document.querySelector("main [role=alert]")?.scrollIntoView({ block: "center" });
  if ("refusal" in page) sessionStorage.removeItem("sent"); // the draft of the sent form stays

  let isSignedOut = false;
  document.querySelector('form[action="/logout"]')?.addEventListener("submit", () => {
    isSignedOut = true;
    sessionStorage.clear();
  });

  const isFromHistory = performance.getEntriesByType("navigation")[0]?.type === "back_forward";
  const sent = sessionStorage.getItem("sent");
  sessionStorage.removeItem("sent");
  if (sent && !isFromHistory) sessionStorage.removeItem(sent);

  const form = document.querySelector("main form");
  if (!form || "refusal" in page || page.live) return;

  // The revision is always that of the page, and the user types a confirmation each time. Hidden
  // fields named shown-* say which choices the text of a plan already has.
  const fields = [...form.querySelectorAll("input[name], select[name], textarea[name]")]
    .filter((f) => f.name !== "confirm" && (f.type !== "hidden" || f.name.startsWith("shown-")));
  const isChoice = (f) => f.type === "checkbox" || f.type === "radio";
  const nameOf = (f) => (isChoice(f) ? `${f.name}=${f.value}` : f.name);
  const read = () => Object.fromEntries(fields.map((f) => [nameOf(f), isChoice(f) ? f.checked : f.value]));
  const revision = form.querySelector("[name=at]")?.value;
  const query = new URLSearchParams(location.search);
  query.delete("at");
  const key = `draft ${page.user} ${location.pathname}?${query}`;
  const original = JSON.stringify(read());

  addEventListener("pagehide", () => {
    const values = read();
    if (isSignedOut || (!isFormResult && JSON.stringify(values) === original)) sessionStorage.removeItem(key);
    else sessionStorage.setItem(key, JSON.stringify({ values, revision, savedAt: Date.now() }));
  });
  form.addEventListener("submit", () => sessionStorage.setItem("sent", key));
  document.getElementById("discard").addEventListener("click", () => {
    addEventListener("pagehide", () => sessionStorage.removeItem(key));
    location.assign(location.pathname + location.search);
  });

  const note = document.getElementById("draft");
  note.hidden = !(isFormResult && sessionStorage.getItem("previewed") === key);
  sessionStorage.removeItem("previewed");

  // An old draft for an earlier revision may have the versions of an earlier release.
  const outdatedDraftLifetime = 30 * 60 * 1000;
  const draft = JSON.parse(sessionStorage.getItem(key));
  if (isFormResult || !draft || (draft.revision !== revision && Date.now() - draft.savedAt > outdatedDraftLifetime)) return;
  for (const f of fields.filter((f) => nameOf(f) in draft.values)) {
    f[isChoice(f) ? "checked" : "value"] = draft.values[nameOf(f)];
    f.dispatchEvent(new Event("input", { bubbles: true }));
  }
  if (JSON.stringify(read()) === original) return;
  note.hidden = false;

  // The preview on the page belongs to another plan. A new request would trap the Back button.
  const preview = form.querySelector("button[name=do][value=look]");
  if (preview && isFromHistory) document.querySelector("[data-testid=forecast]")?.remove();
  else if (preview) {
    sessionStorage.setItem("previewed", key);
    form.requestSubmit(preview);
  }
})();
