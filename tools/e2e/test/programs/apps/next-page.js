// A page of Next.js. The fetch of each release puts its name into this file, so each release has scripts with other hashes.
"use client";
import { createElement, useEffect, useState } from "react";
import "./page.css";

export default function Page() {
  const [text, setText] = useState("loading");
  useEffect(() => setText("THE_RELEASE runs"), []);
  return createElement("h1", { className: "THE_RELEASE" }, text);
}
