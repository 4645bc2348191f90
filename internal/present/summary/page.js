// The page of a suite works without this script, except for the switch of colours.
{
  const root = document.documentElement;
  const key = 'lockcheck-theme'; // the pages of runs use it too
  try {
    const saved = localStorage.getItem(key);
    if (saved === 'light' || saved === 'dark') root.dataset.theme = saved;
  } catch { /* offline files may have no storage */ }

  document.getElementById('theme')?.addEventListener('click', () => {
    const dark = root.dataset.theme ? root.dataset.theme === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches;
    root.dataset.theme = dark ? 'light' : 'dark';
    try { localStorage.setItem(key, root.dataset.theme); } catch { /* as above */ }
  });

  /** @param {string} hash */
  const unfold = (hash) => {
    const finding = document.getElementById(hash.slice(1));
    if (finding instanceof HTMLDetailsElement) finding.open = true;
  };
  for (const link of document.links) link.addEventListener('click', () => unfold(link.hash));
  unfold(location.hash);
  root.dataset.ready = 'true';
}
