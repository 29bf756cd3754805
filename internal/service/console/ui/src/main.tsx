import "./styles/fonts.css";
import "./styles/tokens.css";
import "./styles/base.css";
import { createRoot } from "react-dom/client";
import { basePath } from "./api/base.ts";
import { connect } from "./api/live.ts";
import { applyTheme } from "./lib/settings.ts";
import { tidyPath } from "./lib/url.ts";
import { App } from "./shell/App.tsx";

// The console's own links are tidy, so only the address that it is opened with needs this.
history.replaceState(history.state, "", tidyPath(location.pathname, basePath) + location.search + location.hash);

applyTheme();
connect();
createRoot(document.getElementById("root")!).render(<App />);
