/** Scrolls the sidebar to the current page, and lets the search follow the reader's colour scheme. */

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
