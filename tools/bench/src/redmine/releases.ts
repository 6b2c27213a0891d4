// Ten bad and five good releases of Redmine 5.0. The list was fixed before the first run, without knowledge of how dister judges.

export type Edit =
  | { readonly file: string; readonly find: string; readonly put: string }
  | { readonly file: string; readonly create: string }
  | { readonly file: string; readonly moveTo: string };

export interface Release {
  readonly name: string;
  /** `content`: the only harm is wrong content with status 200. */
  readonly kind: "bad" | "content" | "good";
  readonly edits: readonly Edit[];
  /** How the old release differs from Debian's Redmine. */
  readonly oldEdits?: readonly Edit[];
}

const ACCOUNT = "app/controllers/account_controller.rb";
const ISSUES = "app/controllers/issues_controller.rb";
const ISSUE_PAGE = "app/views/issues/show.html.erb";
const LAYOUT = "app/views/layouts/base.html.erb";

function insertBefore(file: string, find: string, added: string): Edit {
  return { file, find, put: `${added}\n${find}` };
}

/** A third of the issues have no assignee. */
const NIL_ASSIGNEE = insertBefore(ISSUE_PAGE, '<div class="subject">', "<p>Ask <%= @issue.assigned_to.name %></p>");

export const RELEASES: readonly Release[] = [
  { name: "nil-in-view", kind: "bad", edits: [NIL_ASSIGNEE] },
  {
    // A check that was meant for editing also sends anonymous readers of the wiki to the login.
    name: "wrong-permission",
    kind: "bad",
    edits: [
      insertBefore(
        "app/controllers/wiki_controller.rb",
        "before_action :find_existing_or_new_page",
        "before_action { deny_access unless User.current.allowed_to?(:edit_wiki_pages, @project) }",
      ),
    ],
  },
  {
    // The search form still sends `q`, so nothing is found.
    name: "renamed-parameter",
    kind: "content",
    edits: [{ file: "app/controllers/search_controller.rb", find: "params[:q]", put: "params[:query]" }],
  },
  {
    // The list and the page of an issue still name the old file.
    name: "lost-script",
    kind: "bad",
    edits: [{ file: "public/javascripts/context_menu.js", moveTo: "public/javascripts/context-menu.js" }],
  },
  {
    // Each of the 25 rows asks a slow service. The pause stands for that call.
    name: "slow-list",
    kind: "bad",
    edits: [insertBefore(ISSUES, "render :layout => !request.xhr?\n", "@issues.each { sleep 0.3 }")],
  },
  {
    // The form for a new issue loses its CSRF token.
    name: "form-without-token",
    kind: "bad",
    edits: [{ file: "app/views/issues/new.html.erb", find: ":url =>", put: ":authenticity_token => false, :url =>" }],
  },
  {
    // The login leads to a page that belongs to a branch that was not merged.
    name: "redirect-to-nowhere",
    kind: "bad",
    edits: [{ file: ACCOUNT, find: "redirect_back_or_default my_page_path", put: "redirect_to '/my/dashboard'" }],
  },
  {
    // The overview of a project wants a slash at the end, which the router of Rails strips.
    name: "redirect-loop",
    kind: "bad",
    edits: [
      insertBefore(
        "app/controllers/projects_controller.rb",
        "if params[:jump] && redirect_to_project_menu_item",
        "return redirect_to(request.path + '/') unless request.path.end_with?('/')",
      ),
    ],
  },
  {
    // A key of the session is renamed where it is written, but not where it is read. Nobody stays logged in.
    name: "session-key",
    kind: "bad",
    edits: [{ file: "app/controllers/application_controller.rb", find: "session[:tk] =", put: "session[:token] =" }],
  },
  {
    // Saving an edit writes a column whose migration was not run.
    name: "missing-migration",
    kind: "bad",
    edits: [insertBefore(ISSUES, "saved = false", "@issue.last_editor_id = User.current.id")],
  },
  {
    name: "new-footer",
    kind: "good",
    edits: [insertBefore(LAYOUT, "Powered by", "Ask the help desk if you have a question.")],
  },
  {
    // The page of an issue gets a script that calls a new route.
    name: "new-script-and-route",
    kind: "good",
    edits: [
      { file: "public/javascripts/followers.js", create: "$('#followers').load($('#followers').data('load'));\n" },
      insertBefore("config/routes.rb", "root :to", "get 'issues/:id/followers', :to => 'followers#show'"),
      {
        file: "app/controllers/followers_controller.rb",
        create: `class FollowersController < ApplicationController
          def show
            render :plain => Issue.visible.find(params[:id]).watchers.count.to_s
          end
        end\n`,
      },
      insertBefore(
        ISSUE_PAGE,
        '<div class="subject">',
        `<p id="followers" data-load="/issues/<%= @issue.id %>/subscribers"></p><%= javascript_include_tag 'followers' %>`,
      ),
    ],
  },
  {
    name: "renamed-assets",
    kind: "good",
    edits: [
      { file: "public/stylesheets/application.css", moveTo: "public/stylesheets/application-7d3f9c1a.css" },
      { file: "public/javascripts/application.js", moveTo: "public/javascripts/application-b82e04f6.js" },
      { file: LAYOUT, find: "'application'", put: "'application-7d3f9c1a'" },
      { file: "app/helpers/application_helper.rb", find: "'application',\n", put: "'application-b82e04f6',\n" },
    ],
  },
  {
    // The activity shows three days instead of thirty, so it is faster and shorter.
    name: "faster-page",
    kind: "good",
    edits: [{ file: "app/controllers/activities_controller.rb", find: "Setting.activity_days_default.to_i", put: "3" }],
  },
  { name: "fix", kind: "good", edits: [], oldEdits: [NIL_ASSIGNEE] },
];
