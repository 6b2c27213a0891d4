import { inBrowser, type Theme } from "vitepress";
import DefaultTheme from "vitepress/theme-without-fonts";
import "./style.css";

/** The search box accepts only 64 characters, and has no setting for that. */
function allowWholeQuestions({ target }: Event): void {
  if (target instanceof HTMLInputElement && target.type === "search") target.maxLength = 300;
}

export default {
  extends: DefaultTheme,
  enhanceApp() {
    if (inBrowser) document.addEventListener("focusin", allowWholeQuestions);
  },
} satisfies Theme;
