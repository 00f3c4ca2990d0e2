@echo off
rem Runs the kv command on Windows, for development, from an installation or from a built checkout.
rem It reads JAVA_HOME, KV_JAVA_OPTS and KV_SERVER_JAVA_OPTS, as the script "kv" does.
rem
rem java.exe would change the arguments, so WindowsMain reads them from variables, and checks them.
setlocal EnableDelayedExpansion
set "_kv_caller=!CMDCMDLINE!"
setlocal DisableDelayedExpansion
set "_kv_script=%~f0"

set "_kv_lib=%~dp0..\lib"
if exist "%~dp0pom.xml" set "_kv_lib=%~dp0distribution\kv-cli\target\kv\lib"
if not exist "%_kv_lib%\kv-cli-*.jar" goto unbuilt

set _kv_java=
for %%j in (java.exe) do set "_kv_java=%%~$PATH:j"
if defined JAVA_HOME set "_kv_java=%JAVA_HOME:"=%\bin\java.exe"
if not defined _kv_java goto nojava
if not exist "%_kv_java%" goto nojava

set _kv_flags=-XX:TieredStopAtLevel=1 -XX:+DisplayVMOutputToStderr -Xlog:disable -Xlog:all=warning:stderr
for %%c in (bench export history import redis restore undo) do if "%~1"=="%%c" set _kv_flags=-Xlog:disable -Xlog:all=warning:stderr
for %%c in (dev rejoin server) do if "%~1"=="%%c" set _kv_flags=%KV_SERVER_JAVA_OPTS%

rem Only the commands that can issue certificates get Bouncy Castle's large jars.
set "_kv_jars=%_kv_lib%\*"
for %%c in (certificate shell) do if "%~1"=="%%c" set "_kv_jars=%_kv_lib%\*;%_kv_lib%\certificate\*"

rem cmd parses the arguments again here. If an operator cuts them short, the final dot is missing.
set _kv_line=%* .
if not "%_kv_line:~-2%"==" ." goto changed

rem That also drops a caret outside quotes. So compare each word that has no quote with its original.
:word
set _kv_word=%1
if not defined _kv_word goto run
if not "%_kv_word:"=%"=="%_kv_word:"=.%" goto next
if not "%_kv_word%"=="%1" goto changed
:next
shift
goto word

:run
"%_kv_java%" "-Djdk.serialFilter=!*" --enable-native-access=ALL-UNNAMED -Dsun.misc.unsafe.memory.access=allow %_kv_flags% %KV_JAVA_OPTS% -cp "%_kv_jars%" io.ratiskv.cli.WindowsMain
if not %errorlevel%==1 exit /b %errorlevel%

rem Java also exits with 1 if it does not start, which must not be taken for a missing key.
"%_kv_java%" %_kv_flags% %KV_JAVA_OPTS% -version >nul 2>&1
if errorlevel 1 exit /b 8
exit /b 1

:changed
echo error: cmd.exe has changed an argument: put it in double quotes, instead of using carets 1>&2
exit /b 2

:unbuilt
echo kv: build it first, in the root of the checkout: .\mvnw.cmd package -DskipTests -pl :kv-cli -am 1>&2
exit /b 8

:nojava
echo kv: no java found: install a JDK, 25 or newer, or set JAVA_HOME 1>&2
exit /b 8
