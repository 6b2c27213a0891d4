import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import { route } from "./live/route.ts";
import { caller, denied, hasSignedIn, health, promptForToken, signOut } from "./live/session.ts";
import { useCluster } from "./live/use-cluster.ts";
import { hrefOf } from "./model/address.ts";
import { visible } from "./model/format.ts";
import { AccessPage } from "./pages/access.tsx";
import { HostPage } from "./pages/host.tsx";
import { KeysPage } from "./pages/key-list.tsx";
import { LocksPage } from "./pages/locks.tsx";
import { MembersPage } from "./pages/members.tsx";
import { OverviewPage } from "./pages/overview.tsx";
import { ServicePage } from "./pages/service.tsx";
import { ServicesPage } from "./pages/services.tsx";
import { UsagePage } from "./pages/usage.tsx";
import { ActionOutlet } from "./parts/action-dialog.tsx";
import { Icon } from "./parts/icon.tsx";
import { Badge } from "./parts/labels.tsx";
import { Notice } from "./parts/layout.tsx";

const PAGES = [
  { path: "", title: "Overview", icon: "overview", View: OverviewPage },
  { path: "services", title: "Services", icon: "services", View: ServicesPage },
  { path: "keys", title: "Keys", icon: "folder", View: KeysPage },
  { path: "members", title: "Members", icon: "members", View: MembersPage },
  { path: "locks", title: "Locks", icon: "lock", View: LocksPage },
  { path: "usage", title: "Usage", icon: "usage", View: UsagePage },
  { path: "access", title: "Access", icon: "access", View: AccessPage },
] as const;

/** The navigation and the state of the connection, around the current page. */
export function Shell({ isOffline }: { isOffline: boolean }) {
  const cluster = useCluster();
  const { page, name, query } = route.value;
  const current = PAGES.find(({ path }) => path === page) ?? PAGES[0];
  const subject = name || query["address"];
  const View = page === "services" && subject ? (name ? ServicePage : HostPage) : current.View;
  const problemCount = cluster.problems.length;
  const node = cluster.status.data?.node;
  const isStale = !isOffline && health.value?.ready === false;
  const main = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    main.current?.focus();
    scrollTo(0, 0);
  }, [page, subject]);
  useEffect(() => {
    document.title = `${subject || current.title} · dister`;
  }, [subject, current]);
  return (
    <div class="shell">
      <header class="sidebar">
        <div class="brand">
          <img src="icon.svg" alt="" width="26" height="26" />
          <div>
            <strong>dister</strong>
            <small class="muted">{node ? `${node.name} · ${node.group}` : location.host}</small>
          </div>
        </div>
        <nav aria-label="Pages">
          {PAGES.map(({ path, title, icon }) => (
            <a key={path} href={hrefOf(path)} aria-current={path === current.path && "page"}>
              <Icon name={icon} />
              {title}
              {path === "" && problemCount > 0 && (
                <span class={`count ${cluster.problems[0]!.severity}`}>{problemCount}</span>
              )}
            </a>
          ))}
        </nav>
        <div class="session">
          {isOffline ? (
            <Badge state="critical" text="Offline" />
          ) : (
            <Badge state={isStale ? "warning" : "passing"} text={isStale ? "Stale" : "Live"} />
          )}
          <Account />
        </div>
      </header>
      <main class="stack" ref={main} tabIndex={-1}>
        <Notice text={isOffline && "Connection lost. This is the last known state. Reconnecting…"} />
        <Notice
          level="warning"
          text={isStale && `This node is not ready (${health.value?.reason}). Its data may be stale, and changes fail.`}
        />
        <View key={name} {...cluster} />
        <ActionOutlet />
      </main>
    </div>
  );
}

function Account() {
  const { name } = caller.value!;
  if (!hasSignedIn())
    return denied("admin") ? (
      <button type="button" onClick={() => promptForToken()}>
        Sign in
      </button>
    ) : null;
  return (
    <>
      <small class="muted">Signed in as {visible(name)}</small>
      <button type="button" onClick={signOut}>
        Sign out
      </button>
    </>
  );
}
