/**
 * Forwards the reader from a page that has moved, scrolls the sidebar to the current page, and lets the search follow
 * the reader's colour scheme.
 */

/** A section without a link of its own has kept its anchor in the page's new place. */
function leaveMovedPage() {
  const findLink = (id) => document.querySelector(`.moved[id="${CSS.escape(id)}"] ~ a`);
  const sectionLink = findLink(location.hash.slice(1));
  const link = sectionLink ?? findLink('moved-page');
  if (link === null) return;
  const url = new URL(link.href);
  if (sectionLink === null && location.hash !== '') url.hash = location.hash;
  location.replace(url);
}

leaveMovedPage();

const menu = document.querySelector('#site-menu');

function revealCurrentPage() {
  const current = menu.querySelector('details[open] [aria-current]');
  if (current !== null) menu.scrollTop = current.offsetTop - menu.clientHeight / 2;
}

revealCurrentPage();
menu.addEventListener('toggle', revealCurrentPage);

const darkScheme = matchMedia('(prefers-color-scheme: dark)');

function applyScheme() {
  document.documentElement.dataset.pfTheme = darkScheme.matches ? 'dark' : 'light';
}

applyScheme();
darkScheme.addEventListener('change', applyScheme);
