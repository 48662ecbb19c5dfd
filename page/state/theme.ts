/** The colours of reports, on this page: as variables for its style sheets, and as values for the canvas. */
import { signal } from '@preact/signals';
import { colourOf, themeDeclarations, type ColourName, type ThemeName } from '../../src/report/theme.ts';

const dark = matchMedia('(prefers-color-scheme: dark)');

/** The theme that the reader's system asks for. */
export const theme = signal<ThemeName>(dark.matches ? 'dark' : 'light');

/** The value of a colour in the current theme. */
export const colour = (name: ColourName): string => colourOf(name, theme.value);

/** Sets the CSS variables, now and whenever the system's theme changes. */
export function followTheme(): void {
  const sheet = new CSSStyleSheet();
  sheet.replaceSync(`:root { color-scheme: light dark; ${themeDeclarations('light')} }
    @media (prefers-color-scheme: dark) { :root { ${themeDeclarations('dark')} } }`);
  document.adoptedStyleSheets = [sheet];
  dark.addEventListener('change', () => {
    theme.value = dark.matches ? 'dark' : 'light';
  });
}
