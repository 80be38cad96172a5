import { redraw } from './dom.js';

const systemIsDark = matchMedia('(prefers-color-scheme: dark)');
const colors = new Map();

export const theme = () => localStorage.getItem('balsa-theme') ?? 'system';

export function setTheme(name) {
  localStorage.setItem('balsa-theme', name);
  apply();
}

function apply() {
  document.documentElement.style.colorScheme = theme() === 'system' ? '' : theme();
  colors.clear();
  redraw();
}

/** Resolves a color variable of the style sheet, for a canvas. */
export function color(name) {
  if (!colors.has(name)) {
    const probe = document.body.appendChild(document.createElement('i'));
    probe.style.color = `var(--${name})`;
    colors.set(name, getComputedStyle(probe).color);
    probe.remove();
  }
  return colors.get(name);
}

systemIsDark.addEventListener('change', apply);
apply();
